// Plans with three regions that are built instead of drawn, with default limits. The seed varies only the timing.
#pragma once

#include <cstdint>

#include "sim/plan/plan.h"

namespace chasqui::sim {

// Nine nodes. Each region is cut off in turn, while people chat within and across regions and their devices reconnect.
// I67 limits the time of each local message.
[[nodiscard]] Plan isolated_regions(std::uint64_t seed);

inline constexpr std::uint32_t growth_nodes_min = 9;

// A single node grows to `nodes`, at least growth_nodes_min, and gets a cell for every 16 of them. People sign up and
// chat throughout.
[[nodiscard]] Plan growth_to(std::uint32_t nodes, std::uint64_t seed);

}  // namespace chasqui::sim
