// Clusters that stand in three zones and more, and what befalls a whole zone.
#pragma once

#include "sim/plan/plan.h"

namespace chasqui::sim {

// Of a plan whose processes and links are drawn.
void draw_zones(Plan& plan);
// All nodes of a zone die, stand still or are cut off from the others, at once.
void lose_zones(Plan& plan);

}  // namespace chasqui::sim
