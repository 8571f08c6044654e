// Draws the faults that any plan can have: crashes, pauses, slow disks, broken connections and clock jumps.
#pragma once

#include "sim/plan/plan.h"

namespace chasqui::sim {

void draw_basic_faults(Plan& plan);

}  // namespace chasqui::sim
