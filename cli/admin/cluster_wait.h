// `--wait` of `chasqui cluster status` and `chasqui cluster drain`.
//
// Both poll the admin socket, also while the node is starting or restarting, and print on stderr what they are waiting
// for. They return DeadlineExceeded with that reason after --timeout, or by default after ten minutes.
#pragma once

#include <boost/json/object.hpp>
#include <string>

#include "absl/status/statusor.h"
#include "cli/args/options.h"

namespace chasqui::cli {

// `status` is the admin socket's response to `cluster`, and `node` is one of its `processes`.
[[nodiscard]] bool is_drained(const boost::json::object& status, const boost::json::object& node);

// Returns the status once this node is ready and the cluster is fully replicated and at rest.
[[nodiscard]] absl::StatusOr<boost::json::object> await_settled_cluster(const Options& options);

// Sends the drain `command`, and returns its response once the node is drained. Returns FailedPrecondition if the drain
// is cancelled meanwhile.
[[nodiscard]] absl::StatusOr<boost::json::object> drain_and_wait(const Options& options, const std::string& command);

}  // namespace chasqui::cli
