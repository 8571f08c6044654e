// Finds out whom a confined guest shares a conversation with. A miss ends at a fixed time after the request, and no
// error comes from another user's shard, so neither shows whether that user exists.
#pragma once

#include <vector>

#include "core/api/call.h"
#include "core/api/confinement.h"

namespace chasqui::api {

// Those of `users` with whom the caller lacks the tie. `asked_at` is when the request arrived. There are none unless
// the caller is confined.
Task<std::vector<UserId>> find_outsiders(Call& call, std::vector<UserId> users, confinement::Tie needed,
                                         MonoTime asked_at);

// Whether the caller must be told that `user` does not exist. Pass ID 0 for a handle that nobody has.
Task<bool> is_hidden_from_caller(Call& call, UserId user);

}  // namespace chasqui::api
