// Generates the less common requests of a plan: account changes, groups run by hostile users, and late commands.
#pragma once

#include "sim/plan/plan.h"

namespace chasqui::sim {

// Call this after the faults are generated. It reads the knobs `hostile` and `few`, and leaves all existing items as
// they are.
void draw_rare_requests(Plan& plan);

}  // namespace chasqui::sim
