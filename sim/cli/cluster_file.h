// The file in which operators describe their own cluster (docs/internals/simulator.md, Your own cluster).
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "sim/rehearsal/own_cluster.h"

namespace chasqui::sim {

// InvalidArgument: which line or key is wrong, and what to write there.
[[nodiscard]] absl::StatusOr<OwnCluster> read_cluster_file(const std::string& path);

}  // namespace chasqui::sim
