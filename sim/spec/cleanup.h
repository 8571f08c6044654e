// Lets more than two days pass, and requires that the stores then hold nothing that was to be erased or delivered.
#pragma once

#include "core/testing/nodes.h"
#include "sim/spec/state.h"

namespace chasqui::sim::spec {

// The rules do not know all that expires in this time, so no request may follow.
void check_cleanup(State& state, testing::Nodes& cluster);

}  // namespace chasqui::sim::spec
