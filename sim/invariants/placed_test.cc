// I21 gets histories that it must accept, and histories that it must refuse.
#include <gtest/gtest.h>

#include <vector>

#include "sim/invariants/i21_placed.h"

namespace chasqui::sim::placed_test {
namespace {

const ShardId shard(0);
const ShardPlaced to_node_3{shard, {0, 1, 3}, {2}, {3}, true};

// The shard lies at nodes 0, 1 and 2; node 3 is in the zone of node 2.
std::size_t found(const std::vector<Fact>& history) {
  ClusterShape shape;
  shape.process_of = {0, 1, 2, 3};
  shape.zone_of = {0, 1, 2, 2};
  shape.replicas = {{0, 1, 2}};
  Placed judge(shape);
  for (const Fact& fact : history) judge.see(0, fact);
  return judge.violations().size();
}

TEST(Placed, the_next_votes_before_the_last_goes_and_is_erased) {
  const GroupChanged four{shard, {0, 1, 2, 3}, true};
  EXPECT_EQ(found({to_node_3, four, GroupChanged{shard, {0, 1, 3}, true}, ReplicaErased{2, shard}}), 0U);
  EXPECT_EQ(found({to_node_3, GroupChanged{shard, {0, 1}, true}}), 1U);
  EXPECT_EQ(found({to_node_3, four, GroupChanged{shard, {0, 1, 3}, false}, ReplicaErased{2, shard}}), 1U);
}

TEST(Placed, a_lost_store_goes_first) {
  EXPECT_EQ(found({to_node_3, ReplicaLost{2, shard, true}, GroupChanged{shard, {0, 1}, true}}), 0U);
}

TEST(Placed, no_zone_gets_a_second_replica_where_there_are_three) {
  EXPECT_EQ(found({ShardPlaced{shard, {1, 2, 3}, {0}, {3}, true}}), 1U);
  EXPECT_EQ(found({ShardPlaced{shard, {1, 2, 3}, {0}, {3}, false}}), 0U);
}

}  // namespace
}  // namespace chasqui::sim::placed_test
