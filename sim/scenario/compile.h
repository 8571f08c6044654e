// Turns a scenario into a plan.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "absl/status/status.h"
#include "sim/plan/plan.h"
#include "sim/scenario/scenario.h"

namespace chasqui::sim::scenario {

struct Compiled {
  Plan plan;
  std::vector<std::vector<std::size_t>> items_of_step;  // positions in plan.items
};

// Refuses a scenario whose plan would take too much memory.
[[nodiscard]] absl::Status check_size(const Scenario& scenario);

// The plan without its items.
[[nodiscard]] Plan topology_of(const Scenario& scenario);

// The seed decides who writes when, and all delays. Device N belongs to person N, and server N is process N.
[[nodiscard]] Compiled compile(const Scenario& scenario, std::uint64_t seed);

}  // namespace chasqui::sim::scenario
