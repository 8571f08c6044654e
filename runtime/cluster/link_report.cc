#include "runtime/cluster/link_report.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"

namespace chasqui {

bool LinkMeter::sample(const std::map<ProcessId, bool>& is_linked) {
  std::erase_if(streaks_, [&is_linked](const auto& entry) { return !is_linked.contains(entry.first); });
  peer::NodeReport::Links report;
  for (const auto& [process, is_up] : is_linked) {
    int& streak = streaks_[process];
    streak = is_up ? std::clamp(streak + 1, 1, stable_samples) : std::clamp(streak - 1, -stable_samples, -1);
    if (streak == stable_samples) report.add_up(process.value());
    if (streak == -stable_samples) report.add_down(process.value());
  }
  return std::exchange(report_, report).SerializeAsString() != report.SerializeAsString();
}

void add_link_warnings(const NodeReports& reports, StatusWarnings& warnings) {
  std::set<std::uint64_t> running;
  for (const auto& [process, report] : reports)
    running.insert(report->links().up().begin(), report->links().up().end());
  std::set<std::pair<std::uint64_t, std::uint64_t>> cuts;
  for (const auto& [process, report] : reports) {
    // A node that was isolated until a moment ago still reports all of its links as down.
    if (report->links().up().empty()) continue;
    for (const std::uint64_t other : report->links().down()) {
      if (running.contains(other) && cuts.size() < link_warnings_max)
        cuts.insert(std::minmax({process.value(), other}));
    }
  }
  for (const auto& [one, other] : cuts) {
    warnings.push_back(
        {"link_down",
         "",
         {one, other},
         absl::StrCat("Nodes ", one, " and ", other,
                      " are running, but cannot reach each other. Check the network, its MTU and the firewall "
                      "between them, and search their logs for \"cannot be reached\" and \"peer\".")});
  }
}

}  // namespace chasqui
