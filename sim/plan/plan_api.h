// Adds requests to the HTTP API to some plans, and a retention period to some of those.
#pragma once

#include "sim/plan/plan.h"

namespace chasqui::sim {

void draw_api(Plan& plan);

}  // namespace chasqui::sim
