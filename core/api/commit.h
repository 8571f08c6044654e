// Conditional writes, for a handler that reads, changes and writes until no other request interferes.
//
// ABORTED means either a conflict or an unknown outcome. Starting over is safe only after a conflict, because it would
// otherwise apply the change a second time.
#pragma once

#include "core/api/call.h"

namespace chasqui::api {

// Returns an error only if the write was not stored and never will be, so ABORTED means a conflict. After an unknown
// outcome, it sends the same write again, and fails the call with ABORTED unless that succeeds.
Task<Result> commit(Call& call, Query write);

// Like commit(), but it returns false after a conflict, and fails the call after any other error.
Task<bool> try_commit(Call& call, Query write);

}  // namespace chasqui::api
