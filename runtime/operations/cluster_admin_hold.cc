// The part of ClusterAdmin that ends the holds of core/backup/data_check.h.
#include <algorithm>
#include <set>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/number_list.h"
#include "net/clock.h"
#include "runtime/operations/cluster_admin.h"

namespace chasqui {
namespace {

std::vector<std::uint64_t> held_nodes(const NodeReports& reports) {
  std::vector<std::uint64_t> held;
  for (const auto& [process, report] : reports) {
    if (report->has_hold()) held.push_back(process.value());
  }
  return held;
}

}  // namespace

// The other nodes adopt the decision from this node's report.
void ClusterAdmin::accept_data_loss(const api::Empty& /*request*/, const Respond<api::AcceptedDataLoss>& respond) {
  const NodeReports reports = owner_.linked_reports();
  api::AcceptedDataLoss result;
  std::set<std::uint64_t> tokens;
  for (const std::uint64_t node : held_nodes(reports)) {
    tokens.insert(reports.at(ProcessId(node))->hold().token());
    result.add_nodes(node);
  }
  if (tokens.empty()) {
    return respond(absl::FailedPreconditionError(
        "nothing was changed, because no connected node is waiting for this decision: see `chasqui cluster status`"));
  }
  result.set_needs_new_destination(std::ranges::any_of(tokens, [this](std::uint64_t token) {
    const backup::HoldCause cause = backup::cause_of_hold(token);
    return cause == backup::HoldCause::OldCopy || (cause == backup::HoldCause::Emptied && !config_.cluster_id.empty());
  }));
  if (const absl::Status status = backup_.accept_losses(tokens); !status.ok()) return respond(status);
  const auto have_all_resumed = [this] { return held_nodes(owner_.linked_reports()).empty(); };
  nodes_.when(have_all_resumed, mono_now() + seconds(8), [this, result, respond] {
    const std::vector<std::uint64_t> held = held_nodes(owner_.linked_reports());
    if (held.empty()) return respond(result);
    respond(absl::FailedPreconditionError(absl::StrCat("the decision is stored, but has not released ",
                                                       number_list("node", held, 5), ": run this command there")));
  });
}

}  // namespace chasqui
