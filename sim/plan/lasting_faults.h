// Ends a cluster's plan with a period in which its faults no longer change, so that I71 can require progress.
#pragma once

#include "sim/plan/plan.h"

namespace chasqui::sim {

// Call it after all other items have been drawn. It lengthens the plan.
void draw_lasting_faults(Plan& plan);

}  // namespace chasqui::sim
