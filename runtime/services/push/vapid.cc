#include "runtime/services/push/vapid.h"

#include <cjose/cjose.h>
#include <openssl/err.h>

#include <algorithm>
#include <array>
#include <boost/json/serialize.hpp>
#include <memory>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/formats/encoding.h"
#include "runtime/outbound/url.h"

namespace chasqui::outbound {
namespace {

constexpr std::int64_t kVapidLifetimeSeconds = 12 * 60 * 60;

absl::StatusOr<std::string> sign_es256(std::string private_key, const std::string& claims) {
  cjose_jwk_ec_keyspec spec{};
  spec.crv = CJOSE_JWK_EC_P_256;
  spec.d = writable_bytes(private_key);
  spec.dlen = private_key.size();
  const std::unique_ptr<cjose_jwk_t, decltype(&cjose_jwk_release)> key(cjose_jwk_create_EC_spec(&spec, nullptr),
                                                                       cjose_jwk_release);
  const std::unique_ptr<cjose_header_t, decltype(&cjose_header_release)> header(cjose_header_new(nullptr),
                                                                                cjose_header_release);
  cjose_header_set(header.get(), "typ", "JWT", nullptr);
  cjose_header_set(header.get(), "alg", "ES256", nullptr);
  const std::unique_ptr<cjose_jws_t, decltype(&cjose_jws_release)> jws(
      cjose_jws_sign(key.get(), header.get(), unsigned_bytes(claims), claims.size(), nullptr), cjose_jws_release);
  const char* token = nullptr;
  if (jws && cjose_jws_export(jws.get(), &token, nullptr)) return token;
  ERR_clear_error();
  return absl::InternalError(
      "cannot sign with the VAPID key: check the server's OpenSSL configuration and free memory");
}

}  // namespace

absl::Status check_vapid_contact(const std::string& contact) {
  const bool is_email = contact.starts_with("mailto:") && contact.find('@') != std::string::npos &&
                        std::ranges::all_of(contact, absl::ascii_isgraph);
  if (contact.empty() || is_email || (contact.starts_with("https://") && parse_url(contact).ok()))
    return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat("push.contact is ", quote_value(contact),
                                                 ": use the form mailto:admin@example.org or https://example.org"));
}

bool is_public_vapid_contact(const std::string& contact) {
  constexpr std::array reserved{".localhost", ".local",   ".localdomain", ".internal", ".lan",
                                ".home.arpa", ".invalid", ".test",        ".example"};
  const auto url =
      parse_url(contact.starts_with("mailto:") ? "https://" + contact.substr(contact.rfind('@') + 1) : contact);
  return url.ok() && url->is_https && !url->ip && url->host.find('.') != std::string::npos &&
         std::ranges::none_of(reserved, [&url](const char* suffix) { return url->host.ends_with(suffix); });
}

absl::StatusOr<std::string> VapidTokens::authorization(const KeyPair& key, const std::string& origin,
                                                       const std::string& contact, std::int64_t now_s) {
  const std::tuple id(key.public_key, origin, contact);
  if (const auto cached = tokens_.find(id); cached != tokens_.end()) {
    const std::int64_t age_s = now_s - cached->second.signed_s;  // Negative if the clock was set back.
    if (age_s >= 0 && age_s < kVapidLifetimeSeconds / 2) return cached->second.header;
  }
  json::object claims{{"aud", origin}, {"exp", now_s + kVapidLifetimeSeconds}};
  if (!contact.empty()) claims["sub"] = contact;
  CHASQUI_ASSIGN(token, sign_es256(key.private_key, json::serialize(claims)));
  std::string header = absl::StrCat("vapid t=", token, ", k=", absl::WebSafeBase64Escape(key.public_key));
  if (tokens_.size() >= tokens_max_) tokens_.clear();
  tokens_[id] = {header, now_s};
  return header;
}

}  // namespace chasqui::outbound
