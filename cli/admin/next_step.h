// Chooses the one recovery command that fits a cluster's status (docs/operating/recovery.md). It needs only what every
// released server reports.
#pragma once

#include <boost/json/object.hpp>
#include <cstdint>
#include <optional>
#include <set>
#include <string>

namespace chasqui::cli {

struct NextStep {
  std::string code;     // for scripts
  std::string message;  // the situation, which ends by introducing the command
  std::string command;
  bool precedes_recovery = false;  // it protects the other shards until the operator can run recovery_step()
};

// `status` is the admin socket's response to `cluster`, with the member `without_majority`. `data_directory` is empty
// if the status comes from another machine. Returns nullopt if nothing needs to be done.
[[nodiscard]] std::optional<NextStep> next_step(const boost::json::object& status, const std::string& data_directory);
// The recovery from all nodes that are running.
[[nodiscard]] NextStep recovery_step(const boost::json::object& status, const std::string& data_directory);

// Returns the nodes that are known to run, even if the node that has reported `status` has no link to them.
[[nodiscard]] std::set<std::uint64_t> running_nodes(const boost::json::object& status);

}  // namespace chasqui::cli
