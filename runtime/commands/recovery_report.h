// What `cluster recover` tells the operator: beforehand for a dry run, and afterwards.
#pragma once

#include <span>

#include "runtime/commands/survivor_directory.h"

namespace chasqui::restore {

// Makes the checks of a recovery, and reports what it would cost. It changes nothing, and meets no other survivor.
// Unless the stores of all survivors are open, it judges by the cluster map.
[[nodiscard]] absl::Status preview_recovery(Job& job, std::span<const SurvivorDirectory> directories);

void warn_if_unfounded(Job& job, std::span<const SurvivorDirectory> directories);
void report_recovery(Job& job, const exchange::Summary& result);

}  // namespace chasqui::restore
