// Regions, and the cells that operators add and close, in plans that ask for them (`--cells`).
#pragma once

#include <cstdint>

#include "sim/plan/plan.h"

namespace chasqui::sim {

// Call it after draw_changes().
void draw_cells(Plan& plan, bool may_aim);

// A partition between one region and all others. The plan has at most split_bits processes.
[[nodiscard]] Item isolation_of_region(const Plan& plan, std::uint32_t region, Time at, Time length);

}  // namespace chasqui::sim
