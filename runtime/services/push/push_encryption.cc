#include "runtime/services/push/push_encryption.h"

#include <openssl/ec.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/kdf.h>
#include <openssl/rand.h>

#include <algorithm>
#include <array>
#include <memory>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/text.h"
#include "runtime/base/status_macros.h"
#include "runtime/formats/encoding.h"

namespace chasqui::outbound {
namespace {

constexpr std::size_t kScalarBytes = 32;
constexpr std::size_t kPointBytes = 65;
constexpr std::size_t kAuthSecretBytes = 16;
constexpr std::size_t kSaltBytes = 16;
constexpr std::size_t kTagBytes = 16;

using Scalar = std::unique_ptr<BIGNUM, decltype(&BN_clear_free)>;
using Point = std::unique_ptr<EC_POINT, decltype(&EC_POINT_clear_free)>;

absl::Status openssl_failure(const char* action) {
  ERR_clear_error();
  return absl::InternalError(absl::StrCat("OpenSSL failed to ", action, ": check its configuration and free memory"));
}

// Keys are handled as points of one shared group, because every EVP_PKEY would construct the group again.
const EC_GROUP* p256() {
  static const EC_GROUP* const group = EC_GROUP_new_by_curve_name(NID_X9_62_prime256v1);
  CHASQUI_ASSERT(group != nullptr, "OpenSSL has P-256");
  return group;
}

// Returns null unless the point is uncompressed and on the curve.
Point decode_point(std::string_view bytes) {
  Point point(EC_POINT_new(p256()), EC_POINT_clear_free);
  if (!point || bytes.size() != kPointBytes || bytes[0] != POINT_CONVERSION_UNCOMPRESSED ||
      EC_POINT_oct2point(p256(), point.get(), unsigned_bytes(bytes), bytes.size(), nullptr) != 1) {
    ERR_clear_error();
    point.reset();
  }
  return point;
}

absl::StatusOr<std::string> encode_point(const Point& point) {
  std::string bytes(kPointBytes, '\0');
  const std::size_t size = EC_POINT_point2oct(p256(), point.get(), POINT_CONVERSION_UNCOMPRESSED, writable_bytes(bytes),
                                              kPointBytes, nullptr);
  if (size != kPointBytes) return openssl_failure("encode a point");
  return bytes;
}

absl::StatusOr<std::string> ecdh(std::string_view private_key, std::string_view public_key) {
  const Scalar scalar(BN_bin2bn(unsigned_bytes(private_key), static_cast<int>(private_key.size()), nullptr),
                      BN_clear_free);
  const Point peer = decode_point(public_key);
  const Point product(EC_POINT_new(p256()), EC_POINT_clear_free);
  if (!scalar || !peer || !product ||
      EC_POINT_mul(p256(), product.get(), nullptr, peer.get(), scalar.get(), nullptr) != 1) {
    return openssl_failure("compute a shared secret");
  }
  CHASQUI_ASSIGN(encoded, encode_point(product));
  return encoded.substr(1, kScalarBytes);  // The x coordinate.
}

absl::StatusOr<std::string> hkdf(std::string salt, std::string secret, std::string info, std::size_t size) {
  const std::unique_ptr<EVP_KDF, decltype(&EVP_KDF_free)> kdf(EVP_KDF_fetch(nullptr, "HKDF", nullptr), EVP_KDF_free);
  const std::unique_ptr<EVP_KDF_CTX, decltype(&EVP_KDF_CTX_free)> context(EVP_KDF_CTX_new(kdf.get()), EVP_KDF_CTX_free);
  std::string digest = "SHA256";
  const std::array parameters{OSSL_PARAM_construct_utf8_string("digest", digest.data(), 0),
                              OSSL_PARAM_construct_octet_string("salt", salt.data(), salt.size()),
                              OSSL_PARAM_construct_octet_string("key", secret.data(), secret.size()),
                              OSSL_PARAM_construct_octet_string("info", info.data(), info.size()),
                              OSSL_PARAM_construct_end()};
  std::string key(size, '\0');
  if (EVP_KDF_derive(context.get(), writable_bytes(key), size, parameters.data()) != 1)
    return openssl_failure("derive a key");
  return key;
}

// Returns the ciphertext, followed by its tag.
absl::StatusOr<std::string> aes_128_gcm(std::string_view key, std::string_view nonce, std::string_view input) {
  const std::unique_ptr<EVP_CIPHER_CTX, decltype(&EVP_CIPHER_CTX_free)> context(EVP_CIPHER_CTX_new(),
                                                                                EVP_CIPHER_CTX_free);
  std::string output(input.size() + kTagBytes, '\0');
  unsigned char* const tag = writable_bytes(output) + input.size();
  int written = 0;
  if (!context ||
      EVP_EncryptInit_ex(context.get(), EVP_aes_128_gcm(), nullptr, unsigned_bytes(key), unsigned_bytes(nonce)) != 1 ||
      EVP_EncryptUpdate(context.get(), writable_bytes(output), &written, unsigned_bytes(input),
                        static_cast<int>(input.size())) != 1 ||
      EVP_EncryptFinal_ex(context.get(), tag, &written) != 1 ||
      EVP_CIPHER_CTX_ctrl(context.get(), EVP_CTRL_GCM_GET_TAG, kTagBytes, tag) != 1) {
    return openssl_failure("encrypt a push message");
  }
  return output;
}

// Returns an empty string if the input is malformed.
std::string decode_any_base64(std::string_view input) {
  std::string bytes;
  return absl::WebSafeBase64Unescape(text(input), &bytes) || absl::Base64Unescape(text(input), &bytes) ? bytes : "";
}

}  // namespace

absl::StatusOr<KeyPair> generate_key_pair() {
  const Scalar scalar(BN_new(), BN_clear_free);
  const Point point(EC_POINT_new(p256()), EC_POINT_clear_free);
  std::string private_key(kScalarBytes, '\0');
  if (!scalar || !point || BN_priv_rand_range(scalar.get(), EC_GROUP_get0_order(p256())) != 1 ||
      BN_bn2binpad(scalar.get(), writable_bytes(private_key), kScalarBytes) < 0 ||
      EC_POINT_mul(p256(), point.get(), scalar.get(), nullptr, nullptr, nullptr) != 1) {
    return openssl_failure("generate a key");
  }
  CHASQUI_ASSIGN(public_key, encode_point(point));
  return KeyPair{std::move(private_key), std::move(public_key)};
}

absl::StatusOr<SubscriptionKeys> parse_subscription_keys(std::string_view p256dh, std::string_view auth) {
  SubscriptionKeys keys{decode_any_base64(p256dh), decode_any_base64(auth)};
  if (!decode_point(keys.public_key)) {
    return absl::InvalidArgumentError(
        "keys.p256dh is not a P-256 public key: send an uncompressed point of 65 bytes in base64url. Only a phone "
        "app with plain_previews needs none");
  }
  if (keys.auth_secret.size() != kAuthSecretBytes) {
    return absl::InvalidArgumentError(
        absl::StrCat("keys.auth decodes to ", keys.auth_secret.size(), " bytes: send 16 bytes in base64url"));
  }
  return keys;
}

absl::StatusOr<std::string> encrypt_push(std::string_view plaintext, const SubscriptionKeys& device) {
  if (plaintext.size() > kPushPlaintextBytesMax) {
    return absl::InvalidArgumentError(absl::StrCat("the push message has ", plaintext.size(), " bytes, but at most ",
                                                   kPushPlaintextBytesMax, " fit"));
  }
  CHASQUI_ASSIGN(ephemeral, generate_key_pair());
  std::string salt(kSaltBytes, '\0');
  if (RAND_bytes(writable_bytes(salt), kSaltBytes) != 1) return openssl_failure("generate a salt");
  const std::size_t steps = (plaintext.size() + kPushPaddingStepBytes - 1) / kPushPaddingStepBytes;
  const std::size_t padded_bytes = std::min(steps * kPushPaddingStepBytes, kPushPlaintextBytesMax);
  return encrypt_push_record(plaintext, padded_bytes - plaintext.size(), device, ephemeral, salt);
}

absl::StatusOr<std::string> encrypt_push_record(std::string_view plaintext, std::size_t padding_bytes,
                                                const SubscriptionKeys& device, const KeyPair& ephemeral,
                                                const std::string& salt) {
  using std::string_literals::operator""s;
  CHASQUI_ASSIGN(shared, ecdh(ephemeral.private_key, device.public_key));
  CHASQUI_ASSIGN(secret, hkdf(device.auth_secret, shared,
                              absl::StrCat("WebPush: info\0"s, device.public_key, ephemeral.public_key), 32));
  CHASQUI_ASSIGN(key, hkdf(salt, secret, "Content-Encoding: aes128gcm\0"s, 16));
  CHASQUI_ASSIGN(nonce, hkdf(salt, secret, "Content-Encoding: nonce\0"s, 12));
  const std::string record =
      absl::StrCat(text(plaintext), "\x02", std::string(padding_bytes, '\0'));  // 2 ends the last record.
  CHASQUI_ASSIGN(ciphertext, aes_128_gcm(key, nonce, record));
  const std::string sizes{0, 0, 0x10, 0, kPointBytes};  // Of a record (4,096) and of the key.
  return absl::StrCat(salt, sizes, ephemeral.public_key, ciphertext);
}

}  // namespace chasqui::outbound
