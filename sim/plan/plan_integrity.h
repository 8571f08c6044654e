// Adds scrubs, purges, file sweeps, corrupt and stale disks, and wrong clocks at start-up to a plan.
#pragma once

#include "sim/plan/plan.h"

namespace chasqui::sim {

// Call after all other faults have been generated, because the corruption is timed to meet them.
void draw_integrity(Plan& plan);

}  // namespace chasqui::sim
