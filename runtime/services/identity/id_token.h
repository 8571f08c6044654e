// Verifies an OpenID Connect ID token, without I/O or a clock.
#pragma once

#include <boost/json/value.hpp>
#include <cstdint>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"

namespace chasqui::outbound {

// The tolerated difference between this machine's clock and the provider's.
inline constexpr std::int64_t kClockSkewSeconds = 60;

struct ExpectedToken {
  std::string issuer;
  std::string client_id;
  std::string nonce;
  std::int64_t now_s = 0;  // Unix time.
};

// Returns the token's claims, or UNAUTHENTICATED. `key_set` is the provider's JWKS document; keys that the token itself
// supplies are ignored. Accepts RS*, PS* and ES* signatures, and RSA keys of 2,048 to 8,192 bits.
[[nodiscard]] absl::StatusOr<boost::json::value> verify_id_token(std::string_view token,
                                                                 const boost::json::value& key_set,
                                                                 const ExpectedToken& expected);

}  // namespace chasqui::outbound
