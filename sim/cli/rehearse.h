// `run --config FILE`: the table of what each single fault would mean for the people on a cluster.
#pragma once

#include "sim/cli/options.h"
#include "sim/scenario/scenario.h"

namespace chasqui::sim {

// Returns the exit code: 1 if a fault that the cluster should survive loses a message or violates an invariant.
int rehearse(const Options& options, const scenario::Scenario& cluster);

}  // namespace chasqui::sim
