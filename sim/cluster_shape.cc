#include "sim/cluster_shape.h"

#include <algorithm>

#include "core/meta/placement.h"

namespace chasqui::sim {

void ClusterShape::see(const Fact& fact) {
  if (const auto* placed = std::get_if<ShardPlaced>(&fact)) {
    const auto shard = static_cast<std::uint32_t>(placed->shard.value());
    if (shard == replicas.size()) replicas.push_back(placed->wanted);  // that of the map is founded
    moved[shard] = Moved{logged(shard), placed->wanted};
  } else if (const auto* changed = std::get_if<GroupChanged>(&fact)) {
    const auto shard = static_cast<std::uint32_t>(changed->shard.value());
    (changed->is_committed ? replicas[shard] : moved.at(shard).logged) = changed->voters;
  }
}

const std::vector<std::uint32_t>& ClusterShape::logged(std::uint32_t shard) const {
  const auto found = moved.find(shard);
  return found == moved.end() ? replicas[shard] : found->second.logged;
}

const std::vector<std::uint32_t>& ClusterShape::wanted(std::uint32_t shard) const {
  const auto found = moved.find(shard);
  return found == moved.end() ? replicas[shard] : found->second.wanted;
}

std::vector<std::uint32_t> ClusterShape::sure_voters(std::uint32_t shard) const {
  std::vector<std::uint32_t> voters = replicas[shard];
  std::erase_if(voters, [&](std::uint32_t node) { return std::ranges::count(logged(shard), node) == 0; });
  return voters;
}

std::size_t ClusterShape::majority(std::uint32_t shard) const {
  return std::max(replicas[shard].size(), logged(shard).size()) / 2 + 1;
}

std::vector<Member> members_of(const Plan& plan) {
  std::vector<Member> members;
  for (std::uint32_t node = 0; node < plan.nodes; ++node) {
    const std::uint32_t process = plan.process_of(node);
    if (plan.is_founder(process))
      members.push_back({NodeId(node + 1), std::uint64_t{process} + 1, plan.zone_of(process)});
  }
  return members;
}

ClusterShape shape_of(const Plan& plan) {
  ClusterShape shape;
  shape.rare_branches = plan.knobs.maybe_ppm != 0;
  shape.is_organization = plan.knobs.organization != 0;
  if (!plan.is_cluster()) return shape;
  for (std::uint32_t node = 0; node < plan.nodes; ++node) {
    shape.process_of.push_back(plan.process_of(node));
    shape.zone_of.push_back(plan.zone_of(plan.process_of(node)));
  }
  const meta::Placement placement(members_of(plan));
  for (std::uint32_t shard = 0; shard < plan.shards; ++shard) {
    shape.replicas.emplace_back();
    for (const NodeId node : placement.replicas_of(ShardId(shard))) {
      shape.replicas.back().push_back(static_cast<std::uint32_t>(node.value() - 1));
    }
  }
  return shape;
}

}  // namespace chasqui::sim
