// Tells a leaver who returns from a successor with the same userName (docs/operating/scim.md).
//
// An inactive account remembers hashes of the name and the externalId with which its person left. It becomes active
// under others only if an administrator approves. Until then, the client's request is stored with the account.
#pragma once

#include "core/api/identity/scim_accounts.h"

namespace chasqui::api {

// Whether changing the attributes from `stored` to `wanted` may give the account to another person.
[[nodiscard]] bool needs_return_approval(const Call& call, const state::Scim& stored, const state::Scim& wanted);

// `wanted`, with the history that needs_return_approval() will need.
[[nodiscard]] state::Scim with_employment(const Call& call, const state::Scim& stored, state::Scim wanted);

// What remains of `stored` once the client no longer sees the account.
[[nodiscard]] state::Scim deleted_scim(const Call& call, const state::Scim& stored);

// Stores `wanted` for an administrator and fails the call. It returns only if another request came first.
Task<> hold_scim_return(Call& call, const SignOn& own, const state::Scim& wanted);

}  // namespace chasqui::api
