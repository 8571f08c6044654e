// Damages arbitrary rows of a scenario's stores, and requires that the integrity checks find exactly that damage.
#pragma once

#include "core/testing/nodes.h"
#include "sim/draw.h"

namespace chasqui::sim::spec {

// One store stays damaged, so this is the last step of a scenario.
void check_row_damage(testing::Nodes& cluster, Dice& dice);

}  // namespace chasqui::sim::spec
