// How long a leader may still answer reads after it has lost its followers.
#pragma once

#include "core/base/bounds.h"
#include "sim/history.h"

namespace chasqui::sim {

// A lease lasts half an election timeout. The rest allows for clocks that drift.
inline Time lease_bound(const Limits& limits) {
  return static_cast<Time>(limits.election_timeout_ms) * millisecond * 6 / 10;
}

}  // namespace chasqui::sim
