// The rules for state.Scim, the part of an account that a SCIM client manages.
//
// An account is suspended while SCIM or an administrator wants it to be, and neither can end the other's suspension.
#pragma once

#include <optional>

#include "core/shard/access.h"
#include "proto/state.pb.h"

namespace chasqui::shard {

// Refuses an account that no SCIM client may manage.
[[nodiscard]] inline std::optional<Refused> refuse_scim_account(const state::Account& account) {
  if (!account.security().is_bot() && !is_embedded(account)) return std::nullopt;
  return Refused{client::FAILED_PRECONDITION,
                 account.handle() + " is a bot or belongs to an application: SCIM manages only people's own accounts",
                 {}};
}

[[nodiscard]] inline bool has_consistent_scim(const state::Security& security) {
  const state::Scim& scim = security.scim();
  if (security.has_scim() && scim.bot() == 0) return false;
  return scim.is_inactive() ? security.is_suspended()
                            : !scim.is_deleted() && !scim.owns_suspension() && !scim.has_waiting();
}

}  // namespace chasqui::shard
