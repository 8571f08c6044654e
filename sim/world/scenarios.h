// Runs a plan's scenario (sim/spec/). It has its own cluster and its own clock, and takes none of the world's time.
#pragma once

#include "sim/world/course.h"

namespace chasqui::sim {

void run_scenario(Course& course, const Item& item);

}  // namespace chasqui::sim
