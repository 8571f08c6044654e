// Gives a retry with an Idempotency-Key its first response, even if the request itself could no longer succeed.
//
// The conversation's shard recognizes a key when it applies the send. A handler may fail before that, because the
// recipient has been deleted, the caller has left the group, or a rate limit is reached. The stored result is read only
// after such a failure, so a request that succeeds costs nothing more.
#pragma once

#include "core/api/call.h"

namespace chasqui::api {

// A Call::Recovery for the routes that append an event. Fails with `failure` unless this very request has been stored.
Task<> replay_first_response(Call& call, client::Error failure);

}  // namespace chasqui::api
