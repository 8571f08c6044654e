// Plans with nodes that are slow but alive.
#pragma once

#include <cstdint>

#include "sim/plan/plan.h"

namespace chasqui::sim {

// People chat steadily in a cluster without other faults, so that I72 can judge the latency and each change of leader.
// The seed's remainder by 9 chooses the fault: 0 to 6 is that Slowness::Kind on one node, 7 slows all nodes equally,
// and 8 slows one node repeatedly.
[[nodiscard]] Plan slow_nodes(std::uint64_t seed);

// Adds a slow node to some of the plans that have other faults too.
void draw_slow_node(Plan& plan);

}  // namespace chasqui::sim
