// Probes what the server depends on besides its store, and reports each dependency that keeps failing. The node report
// carries it to the log and the status of every node, and a metric to an alert.
//
// It looks every five seconds, and uses the disk on a thread of its own. Call it on the first node's thread.
#pragma once

#include <boost/json.hpp>
#include <cstdint>
#include <functional>
#include <utility>

#include "absl/status/status.h"
#include "proto/node_report.pb.h"
#include "runtime/base/dependency_health.h"
#include "runtime/base/worker.h"
#include "runtime/cluster/status_warnings.h"
#include "runtime/operations/local_nodes.h"

namespace chasqui {

class DependencyMonitor {
 public:
  struct Hooks {
    // Runs on the monitor's thread. With `is_thorough`, it writes and syncs a file.
    std::function<absl::Status(bool is_thorough)> probe_attachments;
    std::function<void()> probe_sign_on;  // records its outcome by itself
    std::function<bool()> expects_leaders;
    std::function<void()> changed;  // after each change of what add_to() adds
  };

  // `nodes` and `health` outlive it.
  DependencyMonitor(const LocalNodes& nodes, DependencyHealth& health, Hooks hooks)
      : nodes_(nodes), health_(health), hooks_(std::move(hooks)) {}

  void look();  // repeats itself
  void stop() { disk_.stop(); }

  void add_to(peer::NodeReport& report) const { *report.mutable_failing() = report_.failing(); }
  void add_stats(boost::json::object& stats) const;

 private:
  void probe_attachments();
  void publish();

  const LocalNodes& nodes_;
  DependencyHealth& health_;
  Hooks hooks_;
  peer::NodeReport report_;  // only `failing`
  std::uint64_t looks_ = 0;
  bool is_probing_disk_ = false;
  Worker disk_{1, 1};
};

// Appends dependency_failing for each failing dependency in `reports`. Nodes with the same reason share a warning.
void add_dependency_warnings(const NodeReports& reports, StatusWarnings& warnings);

}  // namespace chasqui
