#include "core/meta/neighbours.h"

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include <algorithm>
#include <bit>
#include <map>
#include <set>

namespace chasqui::meta::neighbours_test {
namespace {

struct Drawn {
  Placement placement;
  ShardCount shards;
  std::map<NodeId, std::vector<NodeId>> neighbours = {};
};

Drawn draw_cluster() {
  const auto processes = *rc::gen::inRange<std::uint64_t>(3, 25);
  const auto nodes_each = *rc::gen::inRange<std::uint64_t>(1, 4);
  const auto zones = *rc::gen::element(1U, 3U, 5U);
  std::vector<Member> members;
  for (std::uint64_t process = 1; process <= processes; ++process) {
    const auto zone = *rc::gen::inRange(0U, zones);
    for (std::uint64_t i = 0; i < nodes_each; ++i) members.push_back({NodeId(process + 4096 * i), process, zone});
  }
  const ShardCount shards{*rc::gen::inRange<std::uint32_t>(1, 40)};
  Drawn drawn{Placement({}, members, shards), shards};
  for (const Member& member : members) {
    drawn.neighbours[member.node] = neighbours_of(member.node, drawn.placement);
  }
  return drawn;
}

RC_GTEST_PROP(Neighbours, each_is_the_neighbour_of_its_neighbours_and_of_all_who_share_a_shard, ()) {
  Drawn drawn = draw_cluster();
  for (const auto& [node, neighbours] : drawn.neighbours) {
    RC_ASSERT(!std::ranges::binary_search(neighbours, node));
    for (const NodeId other : neighbours) RC_ASSERT(std::ranges::binary_search(drawn.neighbours[other], node));
  }
  for (std::uint32_t shard = 0; shard < drawn.shards.value; ++shard) {
    const std::vector<NodeId> replicas = drawn.placement.replicas_of(ShardId(shard));
    for (const NodeId one : replicas) {
      for (const NodeId other : replicas) {
        RC_ASSERT(one == other || std::ranges::binary_search(drawn.neighbours[one], other));
      }
    }
  }
}

RC_GTEST_PROP(Neighbours, everybody_is_few_hops_from_everybody, ()) {
  Drawn drawn = draw_cluster();
  std::set<NodeId> reached{*rc::gen::elementOf(drawn.placement.members())};
  for (auto hops = std::bit_width(drawn.neighbours.size() - 1); hops > 0; --hops) {
    for (const NodeId node : std::set(reached))
      reached.insert(drawn.neighbours[node].begin(), drawn.neighbours[node].end());
  }
  RC_ASSERT(reached.size() == drawn.neighbours.size());
}

TEST(Neighbours, a_node_of_3000_has_eight_at_most) {
  std::vector<Member> members;
  for (std::uint64_t node = 1; node <= 3'000; ++node) members.push_back({NodeId(node), node});
  const Placement placement({}, members, {12'000});
  for (const std::uint64_t node : {1U, 2U, 1'500U, 3'000U}) {
    EXPECT_LE(neighbours_of(NodeId(node), placement).size(), 8U) << node;
  }
}

}  // namespace
}  // namespace chasqui::meta::neighbours_test
