// The faults that `run --config` plays against a cluster, one at a time.
#pragma once

#include <string>
#include <vector>

#include "sim/scenario/scenario.h"

namespace chasqui::sim::scenario {

// Each has at most one step, and its title describes the fault. The first has none. Scripts select them by their
// position, so add new ones at the end.
[[nodiscard]] std::vector<Scenario> single_faults(const Scenario& cluster);

// One sentence for each zone whose failure stops chat, because it holds a majority of some shard's replicas.
[[nodiscard]] std::vector<std::string> fatal_zones(const Scenario& cluster);

}  // namespace chasqui::sim::scenario
