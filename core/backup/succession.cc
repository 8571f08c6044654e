#include "core/backup/succession.h"

#include <algorithm>
#include <functional>
#include <optional>

namespace chasqui::backup {

std::string successors_folder(const std::string& history) {
  return "successors/" + history + "/";
}

std::vector<StreamName> streams_newest_first(const std::vector<std::string>& names) {
  std::vector<StreamName> streams;
  for (const std::string& name : names) {
    if (const std::optional<StreamName> stream = StreamName::of_head(name)) streams.push_back(*stream);
  }
  std::ranges::sort(streams, std::greater<>());
  return streams;
}

identity::Lease lease_of(const format::StreamHead& head) {
  const std::int64_t interval_ms = std::clamp<std::int64_t>(head.watermarks().interval_ms(), 1'500, 86'400'000);
  return {head.time_ms(), milliseconds(2 * interval_ms)};
}

WriterWatch::Verdict WriterWatch::observe(Now now, const NewestHeads& heads) {
  Verdict verdict;
  for (const auto& [node, head] : heads) {
    if (head.is_last()) continue;
    const identity::Presence presence = watches_[node].observe(now, lease_of(head));
    if (presence == identity::Presence::Duplicate) verdict.running.push_back(node);
    if (presence == identity::Presence::Unknown) verdict.unknown.push_back(node);
  }
  return verdict;
}

bool is_rival(const format::Successor& own, const std::set<std::string>& unfinished, const format::Successor& other) {
  // An attempt that leaves out one of its survivors is another recovery.
  if (other.id() == own.id() || unfinished.contains(other.id()))
    return !std::ranges::includes(own.nodes(), other.nodes());
  if (!own.is_restore()) return true;
  // A restored cluster names no nodes. They refuse a node that was restored separately.
  if (own.nodes().empty() || other.nodes().empty()) return !other.is_restore();
  // A restore needs an empty data directory, so an earlier successor in the same place is gone.
  return !std::ranges::equal(own.nodes(), other.nodes());
}

NewestHeads last_members(NewestHeads heads) {
  const auto newest = std::ranges::max_element(heads, {}, [](const auto& one) { return one.second.time_ms(); });
  if (newest == heads.end()) return heads;
  const std::set<std::uint64_t> members(newest->second.members().begin(), newest->second.members().end());
  std::erase_if(heads, [&](const auto& one) { return !one.second.has_member() || !members.contains(one.first); });
  return heads;
}

}  // namespace chasqui::backup
