#include "core/meta/neighbours.h"

#include <algorithm>

#include "core/base/check.h"

namespace chasqui::meta {

std::vector<NodeId> neighbours_of(NodeId node, const Placement& placement, ShardCount shards) {
  CHASQUI_ASSERT(placement.is_member(node), "only a member has neighbours");
  const std::vector<NodeId>& members = placement.members();
  const std::size_t count = members.size();
  const auto place = static_cast<std::size_t>(std::ranges::lower_bound(members, node) - members.begin());
  std::vector<NodeId> neighbours{members[2 * place % count], members[(2 * place + 1) % count], members[place / 2],
                                 members[(place + count) / 2]};
  for (std::uint32_t shard = 0; shard < placement.raft_groups(shards); ++shard) {
    const std::vector<NodeId> replicas = placement.nodes_of(ShardId(shard));
    if (std::ranges::find(replicas, node) == replicas.end()) continue;
    neighbours.insert(neighbours.end(), replicas.begin(), replicas.end());
  }
  std::ranges::sort(neighbours);
  neighbours.erase(std::unique(neighbours.begin(), neighbours.end()), neighbours.end());
  std::erase(neighbours, node);
  return neighbours;
}

}  // namespace chasqui::meta
