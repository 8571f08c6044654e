#include "core/meta/neighbours.h"

#include <algorithm>

#include "core/base/check.h"

namespace chasqui::meta {

namespace {

void add_de_bruijn_neighbours(NodeId node, const std::vector<NodeId>& members, std::vector<NodeId>& neighbours) {
  const std::size_t count = members.size();
  const auto place = static_cast<std::size_t>(std::ranges::lower_bound(members, node) - members.begin());
  for (const std::size_t other : {2 * place % count, (2 * place + 1) % count, place / 2, (place + count) / 2})
    neighbours.push_back(members[other]);
}

}  // namespace

std::vector<NodeId> neighbours_of(NodeId node, const Placement& placement) {
  CHASQUI_ASSERT(placement.is_member(node), "only a member has neighbours");
  const std::uint32_t region = placement.region_of(node);
  std::vector<NodeId> of_region;
  for (const Member& member : placement.described()) {
    if (member.region == region) of_region.push_back(member.node);
  }
  std::vector<NodeId> neighbours;
  add_de_bruijn_neighbours(node, placement.members(), neighbours);
  add_de_bruijn_neighbours(node, of_region, neighbours);
  for (const ShardId shard : placement.shards_at(node)) {
    const std::vector<NodeId> replicas = placement.nodes_of(shard);
    neighbours.insert(neighbours.end(), replicas.begin(), replicas.end());
  }
  std::ranges::sort(neighbours);
  neighbours.erase(std::unique(neighbours.begin(), neighbours.end()), neighbours.end());
  std::erase(neighbours, node);
  return neighbours;
}

}  // namespace chasqui::meta
