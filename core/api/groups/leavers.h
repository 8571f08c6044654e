// What a route does after it has suspended or deleted an account.
#pragma once

#include "core/api/call.h"

namespace chasqui::api {

// Waits until the user's conversations are flagged (core/shard/leavers.h), so that a message that is sent after the
// response is marked or refused. It gives up after a second, because a shard that is down must not delay a suspension.
Task<> await_leaver_flags(Call& call, UserId user);

}  // namespace chasqui::api
