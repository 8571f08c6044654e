#include "sim/cluster_shape.h"

#include "core/meta/placement.h"

namespace chasqui::sim {

std::vector<Member> members_of(const Plan& plan) {
  std::vector<Member> members;
  for (std::uint32_t node = 0; node < plan.nodes; ++node) {
    const std::uint32_t process = plan.process_of(node);
    members.push_back({NodeId(node + 1), std::uint64_t{process} + 1, plan.zone_of(process)});
  }
  return members;
}

ClusterShape shape_of(const Plan& plan) {
  ClusterShape shape;
  shape.rare_branches = plan.knobs.maybe_ppm != 0;
  if (!plan.is_cluster()) return shape;
  for (std::uint32_t node = 0; node < plan.nodes; ++node) shape.process_of.push_back(plan.process_of(node));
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
