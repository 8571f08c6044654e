// Identifies this server to push services with signed tokens (VAPID, RFC 8292).
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <tuple>

#include "absl/status/statusor.h"
#include "runtime/services/push/push_encryption.h"

namespace chasqui::outbound {

// Checks the configuration key push.contact, which may be empty.
[[nodiscard]] absl::Status check_vapid_contact(const std::string& contact);

// Whether `contact` is a mailto: or https:// address with a host name that can exist on the internet. Apple's push
// service is known to refuse localhost, .local and .invalid, with the reason BadJwtToken.
[[nodiscard]] bool is_public_vapid_contact(const std::string& contact);

// A token is valid for twelve hours and is reused for six. The class is not thread-safe.
class VapidTokens {
 public:
  // The cache is emptied when it would exceed `tokens_max`.
  explicit VapidTokens(std::size_t tokens_max = 4096) : tokens_max_(tokens_max) {}

  // Returns the Authorization header for the push service at `origin`. An empty `contact` is omitted.
  [[nodiscard]] absl::StatusOr<std::string> authorization(const KeyPair& key, const std::string& origin,
                                                          const std::string& contact, std::int64_t now_s);

 private:
  struct Token {
    std::string header;
    std::int64_t signed_s = 0;
  };

  std::size_t tokens_max_;
  std::map<std::tuple<std::string, std::string, std::string>, Token> tokens_;  // By public key, origin and contact.
};

}  // namespace chasqui::outbound
