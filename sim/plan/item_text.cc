#include "sim/plan/item_text.h"

#include <algorithm>
#include <array>

#include "absl/strings/str_cat.h"

namespace chasqui::sim {
namespace {

std::string skipped_text(const Item& item, const Plan& plan, const ItemOutcome& outcome) {
  if (outcome.state == ItemOutcome::State::Refused) return "was refused and skipped: " + outcome.why;
  if (outcome.state == ItemOutcome::State::Unfinished) return "never finished: " + outcome.why;
  if (!outcome.why.empty()) return "was skipped: " + outcome.why;
  if (item.mark.empty()) return absl::StrCat("never happened, because the plan ends at ", plan.seconds, " s");
  return absl::StrCat("never happened, because the run did not reach the coverage point ", item.mark,
                      " so often in time. `chasqui-sim marks` lists the valid names");
}

std::string reinterpreted_text(const Item& item, const Plan& plan) {
  const auto wrapped = [&](const char* field, std::uint32_t number) {
    return absl::StrCat("hit node ", number % plan.nodes, ", because its ", field, " is ", number,
                        " and the nodes are numbered from 0 to ", plan.nodes - 1);
  };
  if (subject_is_node(item.kind) && item.subject >= plan.nodes) return wrapped("subject", item.subject);
  if (object_is_node(item.kind) && item.object >= plan.nodes) return wrapped("object", item.object);
  if (item.kind == ItemKind::Rot && item.object >= plan.shards)
    return absl::StrCat("hit shard ", item.object % plan.shards, ", because there is no shard ", item.object);
  if (item.length > 0 && item.length < 100 * microsecond)
    return "had almost no effect, because lengths are in nanoseconds";
  if (item.mark.empty() && item.at > 0 && item.at < 100 * microsecond)
    return "began at the very start, because times are in nanoseconds";
  return "";
}

}  // namespace

bool is_fault(ItemKind kind) {
  using enum ItemKind;
  constexpr std::array workload{Api,    Scenario,  BackupScenario, Grants,      Audit,    Reupload, SignUp,
                                Backup, AddDevice, NewSecret,      AccountCall, OwnGroup, Sweep,    MoveFiles};
  return !is_deed(kind) && !is_trick(kind) && std::ranges::count(workload, kind) == 0;
}

std::string duration_text(Time duration) {
  if (duration > 0 && duration < millisecond) return absl::StrCat(duration, " ns");
  if (duration > 0 && duration < second) return absl::StrCat(duration / millisecond, " ms");
  const Time tenths = (duration + 50 * millisecond) / (100 * millisecond);
  return tenths % 10 == 0 ? absl::StrCat(tenths / 10, " s") : absl::StrCat(tenths / 10, ".", tenths % 10, " s");
}

std::string describe(const Item& item, const Plan& plan) {
  using enum ItemKind;
  constexpr std::array without_subject{PowerCut, Split, LeaderParts, Destination, Retention, CloseCell, SetClocks};
  std::string line = word(item.kind);
  if (item.kind == NoQuorum) {
    absl::StrAppend(&line, " of shard ", item.object % plan.shards);
  } else if (object_is_node(item.kind)) {
    absl::StrAppend(&line, " from node ", item.subject % plan.nodes, " to node ", item.object % plan.nodes);
  } else if (std::ranges::count(without_subject, item.kind) == 0) {
    const bool is_node = subject_is_node(item.kind);
    absl::StrAppend(&line, is_node ? " of node " : " of device ", is_node ? item.subject % plan.nodes : item.subject);
  }
  return item.length == 0 ? line : absl::StrCat(line, " for ", duration_text(item.length));
}

std::vector<std::string> item_warnings(const Plan& plan, const std::vector<ItemOutcome>& outcomes) {
  std::vector<std::string> warnings;
  for (std::size_t i = 0; i < outcomes.size(); ++i) {
    const Item& item = plan.items[i];
    const bool is_done = outcomes[i].state == ItemOutcome::State::Done;
    if (is_done && !is_fault(item.kind)) continue;
    const std::string text = is_done ? reinterpreted_text(item, plan) : skipped_text(item, plan, outcomes[i]);
    if (text.empty()) continue;
    const std::string start = item.mark.empty() ? absl::StrCat(item.at) : absl::StrCat(item.mark, ":", item.at);
    warnings.push_back(absl::StrCat("`item ", start, " ", word(item.kind), "` ", text));
  }
  return warnings;
}

}  // namespace chasqui::sim
