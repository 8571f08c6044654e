// Encrypts Web Push messages (RFC 8291), so that only the subscribed device can read them. It is thread-safe.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"

namespace chasqui::outbound {

constexpr std::size_t kPushOverheadBytes = 103;  // Encryption adds a header, a delimiter and a tag.
constexpr std::size_t kPushPaddingStepBytes = 1024;
// RFC 8030 promises 4,096 bytes, but Mozilla documents this limit for the pushes that it relays to Android.
constexpr std::size_t kPushBodyBytesMax = 2744;
constexpr std::size_t kPushPlaintextBytesMax = kPushBodyBytesMax - kPushOverheadBytes;

struct KeyPair {
  std::string private_key;  // A P-256 scalar of 32 bytes.
  std::string public_key;   // An uncompressed point of 65 bytes.
};

struct SubscriptionKeys {
  std::string public_key;
  std::string auth_secret;
};

[[nodiscard]] absl::StatusOr<KeyPair> generate_key_pair();

// Accepts base64 and base64url, with or without padding. Returns INVALID_ARGUMENT unless `p256dh` is an uncompressed
// point on P-256 and `auth` has 16 bytes.
[[nodiscard]] absl::StatusOr<SubscriptionKeys> parse_subscription_keys(std::string_view p256dh, std::string_view auth);

// Returns a request body, encrypted with a new key pair and salt. To hide its length, the plaintext is padded to a
// multiple of kPushPaddingStepBytes or to kPushPlaintextBytesMax. A longer plaintext is INVALID_ARGUMENT.
[[nodiscard]] absl::StatusOr<std::string> encrypt_push(std::string_view plaintext, const SubscriptionKeys& device);

// The deterministic part of encrypt_push(). Neither `ephemeral` nor the 16 bytes of `salt` may be used twice.
[[nodiscard]] absl::StatusOr<std::string> encrypt_push_record(std::string_view plaintext, std::size_t padding_bytes,
                                                              const SubscriptionKeys& device, const KeyPair& ephemeral,
                                                              const std::string& salt);

}  // namespace chasqui::outbound
