// Time-based one-time passwords (RFC 6238: HMAC-SHA-1, six digits, 30 seconds).
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace chasqui::shard {

inline constexpr std::int64_t totp_step_ms = 30'000;
inline constexpr std::size_t totp_secret_bytes = 20;

// RFC 2104. The credentials of a TURN relay need it too.
[[nodiscard]] std::string hmac_sha1(std::string_view key, std::string_view message);

// `secret` has totp_secret_bytes bytes.
[[nodiscard]] std::string totp_code(std::string_view secret, std::uint64_t step);

// Hashes a TOTP code or a recovery code as it was typed. Case, spaces and hyphens make no difference.
[[nodiscard]] std::string totp_code_hash(std::string_view typed);
// Whether the typed code is too long to come from an authenticator app, so that only a recovery code can match it.
[[nodiscard]] bool is_recovery_code(std::string_view typed);

}  // namespace chasqui::shard
