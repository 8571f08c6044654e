#include "core/meta/fatal_pairs.h"

#include <algorithm>

#include "core/base/check.h"

namespace chasqui::meta {

void FatalPairs::count(std::span<const Process> replicas, int change) {
  for (const Process one : replicas) {
    for (const Process other : replicas) {
      if (one == other) continue;
      const std::int64_t shards = shards_[{one, other}] += change;
      CHASQUI_ASSERT(shards >= 0, "only a shard that was counted is removed");
      if (shards == 0) shards_.erase({one, other});
    }
  }
}

std::size_t FatalPairs::size() const {
  return shards_.size() / 2;
}

std::vector<FatalPairs::Process> FatalPairs::partners_of(Process process) const {
  std::vector<Process> partners;
  for (auto pair = shards_.lower_bound({process, 0}); pair != shards_.end() && pair->first.first == process; ++pair)
    partners.push_back(pair->first.second);
  return partners;
}

std::int64_t FatalPairs::cost(Process process, std::span<const Process> others, bool is_counted) const {
  constexpr std::int64_t first_shard_cost = std::int64_t{1} << 32;
  std::int64_t cost = 0;
  for (const Process other : others) {
    const auto found = shards_.find({process, other});
    const std::int64_t shards = (found == shards_.end() ? 0 : found->second) + (is_counted ? 0 : 1);
    cost += first_shard_cost / std::max<std::int64_t>(shards, 1);
  }
  return cost;
}

std::size_t count_fatal_pairs(const Placement& placement) {
  std::map<NodeId, FatalPairs::Process> process_of_node;
  for (const Member& member : placement.described()) process_of_node[member.node] = member.domain;
  FatalPairs pairs;
  for (const ShardId shard : placement.cells().shards()) {
    std::vector<FatalPairs::Process> replicas;
    for (const NodeId node : placement.replicas_of(shard)) replicas.push_back(process_of_node[node]);
    pairs.count(replicas, 1);
  }
  return pairs.size();
}

}  // namespace chasqui::meta
