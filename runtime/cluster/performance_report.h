// Turns the core nodes' measurements of their speed into metrics, a part of the node report, and status warnings.
#pragma once

#include <bitset>
#include <boost/json.hpp>
#include <span>

#include "core/base/performance.h"
#include "runtime/cluster/status_warnings.h"

namespace chasqui {

namespace api {
class ClusterNode;
}

class PerformanceMeter {
 public:
  // `threads` has an entry for each core node of the process. Returns whether report() has changed.
  bool sample(MonoTime now, std::span<const NodePerformance> threads);
  [[nodiscard]] const peer::NodeReport::Performance& report() const { return report_; }

 private:
  struct Total {
    std::uint64_t messages = 0;
    std::int64_t ns = 0;
  };
  void add_stages(MonoTime now, std::span<const NodePerformance> threads, peer::NodeReport::Performance& report);

  void add_strained_resources(std::span<const NodePerformance> threads, peer::NodeReport::Performance& report);

  PerResource<std::bitset<12>> strained_samples_;           // the last minute
  std::array<Total, message_stage_names.size()> totals_{};  // at the last sample
  MonoTime sampled_at_;
  peer::NodeReport::Performance report_;
};

// Appends node_degraded or node_slow for each node and resource, and link_slow for each pair of nodes.
void add_performance_warnings(const NodeReports& reports, StatusWarnings& warnings);
void describe_performance(const peer::NodeReport::Performance& report, api::ClusterNode& node);

// Adds the members from which runtime/telemetry/metrics.cc makes the metrics of one core node.
void add_performance_stats(const NodePerformance& performance, boost::json::object& stats);
// Returns the count of each bucket by its upper bound in milliseconds, then "more" and "sum".
[[nodiscard]] boost::json::object histogram_stats(const Latencies& times);

}  // namespace chasqui
