// Fetches what `why` needs from the shards' leaders, in any cell or region. If a leader does not respond within 3 s, it
// reads this process's replica instead, and does not wait for that shard again.
#pragma once

#include <functional>
#include <string>

#include "runtime/admin/why.h"
#include "runtime/operations/local_nodes.h"

namespace chasqui {

// Call it on the first node's thread. It calls `done` there with the text, unless the process stops first.
void trace_message(const LocalNodes& nodes, Why why, std::function<void(std::string)> done);

}  // namespace chasqui
