// The rules by which accounts and tokens lose access. The WebSocket, the file routes and the HTTP API share them.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/now.h"
#include "core/shard/apply.h"
#include "proto/client.pb.h"
#include "proto/state.pb.h"

namespace chasqui::shard {

inline constexpr std::string_view files_scope = "files";

[[nodiscard]] Refused refused_for(client::ErrorDetails::Reason reason, client::Code code, std::string message);
[[nodiscard]] Refused account_suspended();
[[nodiscard]] Refused passwords_disabled();
[[nodiscard]] Refused reset_link_invalid();

// Identifies the credential that a password was checked against. Never 0.
[[nodiscard]] std::uint64_t credential_hash(std::string_view credential);
[[nodiscard]] bool has_password(const state::Account& account);

// Refuses a login, password change or deletion that a suspension or a new password has overtaken.
[[nodiscard]] std::optional<Refused> refuse_login(const state::Account& account, std::uint64_t verified_credential,
                                                  std::uint32_t level);

[[nodiscard]] std::int64_t login_time_ms(const state::Device& device);
// Returns 0 if the login never expires.
[[nodiscard]] std::int64_t login_expiry_ms(const state::Device& device, std::uint64_t max_age_s);

// Refuses a token with the right secret if its login has expired, or if it is a bot's and lacks `scope`.
[[nodiscard]] std::optional<Refused> refuse_token(const state::Device& device, std::string_view scope,
                                                  std::uint64_t max_age_s, WallTime now);

[[nodiscard]] bool has_active_webhook(const state::Account& account);

}  // namespace chasqui::shard
