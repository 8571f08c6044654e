// Adds voice and video calls to some plans.
#pragma once

#include "sim/plan/plan.h"

namespace chasqui::sim {

// Call it after draw_push(), because the model of push notifications does not know calls.
void draw_calls(Plan& plan);

}  // namespace chasqui::sim
