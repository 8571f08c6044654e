// Serves an HttpCall with the handlers of the account routes (core/api/accounts/accounts.cc).
#pragma once

#include "core/io.h"
#include "core/node/api/scheduler.h"

namespace chasqui {

// The call gets one HttpAnswer, unless it is abandoned first.
void serve_http_call(TaskScheduler& tasks, const HttpCall& call, Outputs& out);

}  // namespace chasqui
