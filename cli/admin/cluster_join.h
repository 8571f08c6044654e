// chasqui cluster join: makes an empty data directory that of a new node (net/peer/joining.h).
#pragma once

#include <boost/json.hpp>

#include "absl/status/statusor.h"
#include "cli/args/options.h"

namespace chasqui::cli {

// "process": its number; "nodes", "shards": of the cluster.
[[nodiscard]] absl::StatusOr<boost::json::object> join_cluster(const Options& options);

}  // namespace chasqui::cli
