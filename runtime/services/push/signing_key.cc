#include "runtime/services/push/signing_key.h"

#include <openssl/ec.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/pem.h>

#include <algorithm>
#include <boost/json/serialize.hpp>

#include "absl/strings/escaping.h"
#include "runtime/formats/encoding.h"

namespace chasqui::outbound {
namespace {

constexpr int kP256Bytes = 32;

// OpenSSL writes DER, but a token has the two numbers side by side (RFC 7518, 3.4). The result is empty on failure.
std::string raw_ecdsa_signature(const std::string& der) {
  const unsigned char* input = unsigned_bytes(der);
  const std::unique_ptr<ECDSA_SIG, decltype(&ECDSA_SIG_free)> parsed(
      d2i_ECDSA_SIG(nullptr, &input, static_cast<long>(der.size())), ECDSA_SIG_free);
  std::string raw(std::size_t{2} * kP256Bytes, '\0');
  const bool is_written =
      parsed && BN_bn2binpad(ECDSA_SIG_get0_r(parsed.get()), writable_bytes(raw), kP256Bytes) > 0 &&
      BN_bn2binpad(ECDSA_SIG_get0_s(parsed.get()), writable_bytes(raw) + kP256Bytes, kP256Bytes) > 0;
  return is_written ? raw : std::string();
}

}  // namespace

absl::StatusOr<SigningKey> SigningKey::parse(std::string_view pem, Algorithm algorithm) {
  pem.remove_prefix(std::min(pem.find("-----BEGIN"), pem.size()));  // such as a byte order mark
  const std::unique_ptr<BIO, decltype(&BIO_free)> input(BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())),
                                                        BIO_free);
  const auto no_password = [](char*, int, int, void*) { return 0; };
  std::shared_ptr<EVP_PKEY> key(input ? PEM_read_bio_PrivateKey(input.get(), nullptr, no_password, nullptr) : nullptr,
                                EVP_PKEY_free);
  ERR_clear_error();
  if (!key) return absl::InvalidArgumentError("it has no unencrypted private key in the PEM format");
  if (algorithm == Algorithm::Rs256 && EVP_PKEY_is_a(key.get(), "RSA") != 1)
    return absl::InvalidArgumentError("its private key is not an RSA key");
  if (algorithm == Algorithm::Es256 &&
      (EVP_PKEY_is_a(key.get(), "EC") != 1 || EVP_PKEY_get_bits(key.get()) != 8 * kP256Bytes))
    return absl::InvalidArgumentError("its private key is not a P-256 key");
  return SigningKey(std::move(key), algorithm);
}

absl::StatusOr<std::string> SigningKey::sign(json::object header, const json::object& claims) const {
  header["alg"] = algorithm_ == Algorithm::Es256 ? "ES256" : "RS256";
  const std::string input =
      absl::WebSafeBase64Escape(json::serialize(header)) + "." + absl::WebSafeBase64Escape(json::serialize(claims));
  const std::unique_ptr<EVP_MD_CTX, decltype(&EVP_MD_CTX_free)> context(EVP_MD_CTX_new(), EVP_MD_CTX_free);
  auto size = static_cast<std::size_t>(EVP_PKEY_get_size(key_.get()));
  std::string signature(size, '\0');
  const bool is_signed =
      context && EVP_DigestSignInit(context.get(), nullptr, EVP_sha256(), nullptr, key_.get()) == 1 &&
      EVP_DigestSign(context.get(), writable_bytes(signature), &size, unsigned_bytes(input), input.size()) == 1;
  signature.resize(is_signed ? size : 0);
  if (algorithm_ == Algorithm::Es256) signature = raw_ecdsa_signature(signature);
  ERR_clear_error();
  if (signature.empty())
    return absl::InternalError("cannot sign with the app's key: check the server's OpenSSL configuration");
  return input + "." + absl::WebSafeBase64Escape(signature);
}

}  // namespace chasqui::outbound
