#include "runtime/cluster/copy_report.h"

#include <algorithm>
#include <tuple>

#include "absl/strings/str_cat.h"

namespace chasqui {

using ReportedCopy = peer::NodeReport::Faults::Copy;

ReportedCopy report_copy(const ShardCopy& copy) {
  ReportedCopy reported;
  reported.set_shard(static_cast<std::uint32_t>(copy.shard.value()));
  reported.set_source(process_of(copy.source).value());
  reported.set_bytes(copy.bytes);
  if (copy.percent) reported.set_percent(*copy.percent);
  reported.set_remaining_s(copy.remaining_s.value_or(0));
  reported.set_restarts(copy.restarts);
  return reported;
}

void describe_copies(const NodeReports& reports, api::ClusterStatus& status) {
  for (const auto& [process, report] : reports) {
    for (const ReportedCopy& reported : report->faults().copies()) {
      api::ClusterCopy& copy = *status.add_copies();
      copy.set_shard(reported.shard());
      copy.set_process(process.value());
      if (reported.source() != 0) copy.set_source(reported.source());
      copy.set_bytes(reported.bytes());
      copy.set_restarts(reported.restarts());
      if (!reported.has_percent()) continue;
      copy.set_percent(reported.percent());
      copy.set_remaining_s(reported.remaining_s());
    }
  }
  const auto order = [](const api::ClusterCopy& copy) {
    return std::tuple(copy.process(), !copy.has_source(), copy.shard());
  };
  std::sort(status.mutable_copies()->pointer_begin(), status.mutable_copies()->pointer_end(),
            [&](const api::ClusterCopy* one, const api::ClusterCopy* other) { return order(*one) < order(*other); });
}

void add_copy_warnings(const NodeReports& reports, StatusWarnings& warnings) {
  for (const auto& [process, report] : reports) {
    for (const ReportedCopy& copy : report->faults().copies()) {
      if (copy.restarts() == 0) continue;
      const std::string times = copy.restarts() == 1 ? "once" : absl::StrCat(copy.restarts(), " times");
      warnings.push_back(
          {"copy_restarted",
           absl::StrCat(copy.shard()),
           {process.value()},
           absl::StrCat(
               "The copy of shard ", copy.shard(), " to node ", process.value(), " has started over ", times,
               ". A restart of its source or a new leader causes that too. If it continues, check the network, "
               "and look for log_over_budget in the log of node ",
               copy.source(), ". See docs/operating/operations.md.")});
    }
  }
}

}  // namespace chasqui
