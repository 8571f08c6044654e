// Starts the real client core without any data, and compares what it shows once it has caught up with the model.
#pragma once

#include "core/testing/nodes.h"
#include "sim/spec/state.h"

namespace chasqui::sim::spec {

// The client acknowledges what it receives, so the model's receipts are outdated afterwards.
void check_new_client(const State& state, testing::Nodes& cluster, const Login& login);

}  // namespace chasqui::sim::spec
