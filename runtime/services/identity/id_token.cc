// cjose 0.6.2.1 imports "alg": "none", does not check an ECDSA signature's length or curve, and leaks memory on some
// malformed headers. The token and the key are therefore validated here before cjose sees them.
#include "runtime/services/identity/id_token.h"

#include <cjose/jws.h>
#include <openssl/err.h>

#include <algorithm>
#include <array>
#include <memory>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/base/text.h"
#include "runtime/base/status_macros.h"
#include "runtime/formats/encoding.h"
#include "runtime/services/identity/oidc_claims.h"

namespace chasqui::outbound {
namespace {

constexpr std::size_t kTokenBytesMax = 128 * 1024;
constexpr std::size_t kRsaBytesMin = 2048 / 8;
constexpr std::size_t kRsaBytesMax = 8192 / 8;
constexpr std::size_t kRsaExponentBytesMax = 8;
constexpr unsigned kKeysTriedMax = 16;

struct Algorithm {
  std::string_view name;
  std::string_view curve_name{};  // Empty for RSA.
  cjose_jwk_ec_curve curve = CJOSE_JWK_EC_INVALID;
  std::size_t signature_bytes = 0;
};

constexpr std::array<Algorithm, 9> kAlgorithms{{
    {"RS256"},
    {"RS384"},
    {"RS512"},
    {"PS256"},
    {"PS384"},
    {"PS512"},
    {"ES256", "P-256", CJOSE_JWK_EC_P_256, 64},
    {"ES384", "P-384", CJOSE_JWK_EC_P_384, 96},
    {"ES512", "P-521", CJOSE_JWK_EC_P_521, 132},
}};

absl::Status invalid_token(const std::string& problem) {
  return absl::UnauthenticatedError(absl::StrCat("the identity provider's ID token ", problem));
}

// Decodes a big-endian integer. Some providers add padding or a leading zero. Returns "" if it is malformed.
std::string key_integer(const json::value& key, std::string_view name) {
  std::string bytes;
  if (!absl::WebSafeBase64Unescape(string_member(key, name), &bytes)) return "";
  bytes.erase(0, bytes.find_first_not_of('\0'));
  return bytes;
}

cjose_jwk_t* import_rsa_key(const json::value& key) {
  std::string n = key_integer(key, "n");
  std::string e = key_integer(key, "e");
  if (n.size() < kRsaBytesMin || n.size() > kRsaBytesMax) return nullptr;
  if (e.empty() || e == "\x01" || e.size() > kRsaExponentBytesMax) return nullptr;
  cjose_jwk_rsa_keyspec spec{};
  spec.n = writable_bytes(n);
  spec.nlen = n.size();
  spec.e = writable_bytes(e);
  spec.elen = e.size();
  return cjose_jwk_create_RSA_spec(&spec, nullptr);
}

cjose_jwk_t* import_ec_key(const json::value& key, const Algorithm& algorithm) {
  std::string x = key_integer(key, "x");
  std::string y = key_integer(key, "y");
  if (x.empty() || y.empty() || std::max(x.size(), y.size()) > algorithm.signature_bytes / 2) return nullptr;
  cjose_jwk_ec_keyspec spec{};
  spec.crv = algorithm.curve;
  spec.x = writable_bytes(x);
  spec.xlen = x.size();
  spec.y = writable_bytes(y);
  spec.ylen = y.size();
  return cjose_jwk_create_EC_spec(&spec, nullptr);
}

bool is_candidate_key(const json::value& key, const Algorithm& algorithm, const std::string& key_id) {
  const auto permits = [&key](std::string_view name, std::string_view wanted) {
    return member(key, name).is_null() || has_string(member(key, name), wanted);
  };
  return string_member(key, "kty") == (algorithm.curve_name.empty() ? "RSA" : "EC") &&
         string_member(key, "crv") == algorithm.curve_name && (key_id.empty() || permits("kid", key_id)) &&
         permits("alg", algorithm.name) && permits("use", "sig") && permits("key_ops", "verify");
}

bool is_signed_by(std::string_view token, const json::value& key, const Algorithm& algorithm) {
  const std::unique_ptr<cjose_jwk_t, decltype(&cjose_jwk_release)> jwk(
      algorithm.curve_name.empty() ? import_rsa_key(key) : import_ec_key(key, algorithm), cjose_jwk_release);
  const std::unique_ptr<cjose_jws_t, decltype(&cjose_jws_release)> jws(
      cjose_jws_import(token.data(), token.size(), nullptr), cjose_jws_release);
  const bool is_valid = jwk && jws && cjose_jws_verify(jws.get(), jwk.get(), nullptr);
  ERR_clear_error();  // A leftover error would be blamed on this thread's next TLS operation.
  return is_valid;
}

absl::Status check_signature(std::string_view token, const json::value& header, std::size_t signature_bytes,
                             const json::value& key_set) {
  const std::string name = string_member(header, "alg");
  const auto* algorithm = std::ranges::find(kAlgorithms, name, &Algorithm::name);
  if (algorithm == kAlgorithms.end()) {
    return invalid_token(
        absl::StrCat("uses the algorithm ", quote_value(name), ": configure the provider for RS256 or ES256"));
  }
  if (!member(header, "crit").is_null()) return invalid_token("requires an unsupported extension (crit)");
  if (algorithm->curve_name.empty() ? signature_bytes < kRsaBytesMin : signature_bytes != algorithm->signature_bytes) {
    return invalid_token("has a signature of the wrong length: RSA keys need at least 2,048 bits");
  }
  const std::string key_id = string_member(header, "kid");
  unsigned tried = 0;
  for (const json::value& key : array_member(key_set, "keys")) {
    if (!is_candidate_key(key, *algorithm, key_id)) continue;
    if (is_signed_by(token, key, *algorithm)) return absl::OkStatus();
    if (++tried == kKeysTriedMax) break;
  }
  return invalid_token("is not signed by any key that the provider publishes");
}

absl::Status check_times(const json::value& claims, std::int64_t now_s) {
  const json::value& expiry = member(claims, "exp");
  const json::value& not_before = member(claims, "nbf");
  if (!expiry.is_number() || !member(claims, "iat").is_number() || !(not_before.is_null() || not_before.is_number())) {
    return invalid_token("has a missing or malformed time (exp, iat or nbf)");
  }
  if (expiry.to_number<double>() <= static_cast<double>(now_s - kClockSkewSeconds)) {
    return invalid_token("has expired (exp): check the clocks of the server and the provider");
  }
  if (not_before.is_number() && not_before.to_number<double>() > static_cast<double>(now_s + kClockSkewSeconds)) {
    return invalid_token("is not valid yet (nbf): check the clocks of the server and the provider");
  }
  return absl::OkStatus();
}

absl::Status check_claims(const json::value& claims, const ExpectedToken& expected) {
  if (const std::string issuer = string_member(claims, "iss"); issuer != expected.issuer) {
    return invalid_token(absl::StrCat("is from ", quote_value(issuer), " (iss): check oidc.issuer"));
  }
  if (!has_string(member(claims, "aud"), expected.client_id)) {
    return invalid_token("is for another client (aud): check oidc.client_id");
  }
  const bool needs_party = array_member(claims, "aud").size() > 1 || !member(claims, "azp").is_null();
  if (needs_party && string_member(claims, "azp") != expected.client_id) {
    return invalid_token("was not issued to this client (azp): check oidc.client_id");
  }
  if (string_member(claims, "nonce") != expected.nonce) {
    return invalid_token("belongs to another login attempt (nonce): log in again");
  }
  if (const std::string subject = string_member(claims, "sub"); subject.empty() || subject.size() > kSubjectBytesMax) {
    return invalid_token(absl::StrCat("needs a subject (sub) that is a string of 1 to ", kSubjectBytesMax, " bytes"));
  }
  return check_times(claims, expected.now_s);
}

}  // namespace

absl::StatusOr<json::value> verify_id_token(std::string_view token, const json::value& key_set,
                                            const ExpectedToken& expected) {
  if (token.size() > kTokenBytesMax) {
    return invalid_token(
        absl::StrCat("exceeds ", kTokenBytesMax, " bytes: configure the provider to send fewer claims"));
  }
  const std::vector<std::string> parts = absl::StrSplit(text(token), absl::MaxSplits('.', 3));
  if (parts.size() != 3) return invalid_token("is not a signed JWT: turn off ID token encryption at the provider");
  const auto header = parse_object(decode_base64url(parts[0]).value_or(""));
  auto claims = parse_object(decode_base64url(parts[1]).value_or(""));
  const auto signature = decode_base64url(parts[2]);
  if (!header || !claims || !signature) return invalid_token("is malformed");
  CHASQUI_TRY(check_signature(token, *header, signature->size(), key_set));
  CHASQUI_TRY(check_claims(*claims, expected));
  return std::move(*claims);
}

}  // namespace chasqui::outbound
