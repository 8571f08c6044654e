// Gives a new account its ID and its username (docs/decisions/0055-cells.md).
//
// Usernames are stored in cell 0. An account in that cell is on its username's shard, and one command creates both. An
// account in another cell takes two steps:
//   1. claim_handle() reserves the username for the new user ID.
//   2. The caller creates the account.
// The reservation counts as the username's owner once the account or its tombstone exists. Until then, any request can
// take it over, so an interrupted sign-up blocks nobody. That request first cancels the user ID at its shard, which
// makes a late step 2 fail. Two accounts therefore never have the same username.
#pragma once

#include <string>

#include "core/api/call.h"
#include "core/api/task.h"
#include "core/base/ids.h"
#include "proto/state.pb.h"

namespace chasqui::api {

// How often a request starts over after another one has taken its reservation.
inline constexpr int handle_rounds_max = 4;

// An open cell in this node's region or, if there is none, in any region. Larger cells are chosen more often.
[[nodiscard]] state::Cell cell_for_new_account(Call& call);
// An unused ID in that cell. In cell 0, it is on the shard of `handle`.
Task<UserId> new_user_id(Call& call, state::Cell cell, const std::string& handle);

// Refuses the username of a new account that would look like an application's guest.
[[nodiscard]] absl::Status check_unreserved(const std::string& handle);

// The user that the username's row names, which may be only a reservation; 0 if there is no row.
Task<UserId> holder_of_handle(Call& call, const std::string& handle);
// Whether a username's holder has had an account, even if it has been deleted. A true result never changes.
Task<bool> has_had_account(Call& call, UserId holder);
// Returns 0 if the username is free or only reserved. The username of a deleted account stays taken.
Task<UserId> owner_of_handle(Call& call, const std::string& handle);

// Returns 0 if the account of `user` may be created now, and otherwise the username's owner. The creation can still
// fail with ALREADY_EXISTS, if another request has come in between.
Task<UserId> claim_handle(Call& call, const std::string& handle, UserId user);

// Fails the call after handle_rounds_max rounds.
Task<> give_up_on_handle(Call& call, const std::string& handle);

}  // namespace chasqui::api
