// Lets clients act at a node whose knowledge is outdated, on a small cluster of its own. These races need several
// events within milliseconds of a fault, which the plans' independent faults and workloads almost never produce.
#pragma once

#include "sim/draw.h"
#include "sim/spec/scenario.h"

namespace chasqui::sim::spec {

// Throws Mismatch. Returns the number of node steps.
[[nodiscard]] std::uint64_t check_stale_nodes(const Scenario& scenario, Dice& dice);

}  // namespace chasqui::sim::spec
