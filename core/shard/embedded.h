// The replicated rules for embedded accounts, which an application creates for its own users
// (docs/decisions/0046-embedded-accounts.md).
//
// Invariants: an embedded account has no password, identity, TOTP secret, reset link or role. Each of its devices is a
// login that its application has issued, and expires.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "core/shard/effects.h"
#include "core/shard/view.h"
#include "proto/log.pb.h"
#include "proto/state.pb.h"

namespace chasqui::shard {

inline constexpr std::uint32_t embedded_login_s_max = 3'600;
inline constexpr std::uint32_t push_after_expiry_s_max = 30 * 86'400;
// Keeps the handles of embedded accounts in one range, which the directory skips. Only is_embedded() identifies one.
inline constexpr std::string_view embedded_handle_prefix = "guest__";
inline constexpr char no_embedding_yet[] =
    "embedded chat requires all nodes of the cluster to run this version: try again after the upgrade";

[[nodiscard]] Refused only_application_logs_in();

// Whether this is an embedded account with a role or another way in. No command may leave an account in that state.
[[nodiscard]] bool exceeds_embedding(const state::Security& security);

// Refuses an embedded login for another account than the issuer's own, and any other login for an embedded account.
[[nodiscard]] std::optional<Refused> refuse_embedded_login(const state::Account& account,
                                                           const log::AddDevice& command);

// Refuses a change that needs feature level 17 below it, and what an application may not do to `account`.
[[nodiscard]] std::optional<Refused> refuse_application_change(const ShardView& view, const state::Account& account,
                                                               const log::AccountChange& change);

// Removes the oldest of the least useful logins: expired ones, then idle ones, then those whose pushes outlive them,
// and then connected ones. The caller puts `account`.
void evict_embedded_login(const ShardView& view, const log::AddDevice& command, state::Account& account,
                          Effects& effects);

}  // namespace chasqui::shard
