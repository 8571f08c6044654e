// A node that stands still most of the time takes nothing that could be judged: half of the time is left to it.
#pragma once

#include "sim/plan/plan.h"

namespace chasqui::sim {

void leave_time(Plan& plan);  // by leaving faults out

}  // namespace chasqui::sim
