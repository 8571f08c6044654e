#include "core/meta/cell_changes.h"

#include <gtest/gtest.h>

#include "core/meta/test_map.h"
#include "core/wire/map_delta.h"

namespace chasqui::meta::cell_changes_test {
namespace {

absl::Status add(TestMap& cluster, std::uint32_t number, std::uint32_t shards, const std::string& region = "") {
  peer::MapWish wish;
  wish.mutable_add_cell()->set_number(number);
  wish.mutable_add_cell()->set_shards(shards);
  wish.mutable_add_cell()->set_region_name(region);
  return cluster.wish(wish);
}

absl::Status close(TestMap& cluster, std::uint32_t number) {
  peer::MapWish wish;
  wish.set_close_cell(number);
  return cluster.wish(wish);
}

void join(TestMap& cluster, int count, const std::string& region) {
  for (int i = 0; i < count; ++i) ASSERT_TRUE(cluster.join(region).ok());
}

TEST(CellChanges, a_cell_opens_only_after_all_of_its_shards_are_founded) {
  TestMap cluster(3, 4);
  ASSERT_TRUE(add(cluster, 1, 2).ok());
  EXPECT_TRUE(is_whole(cluster.map, cluster.shards) && wire::is_well_formed(cluster.map, cluster.shards));
  EXPECT_FALSE(close(cluster, 0).ok()) << "no cell would be open";
  cluster.settle(ShardId(5));
  EXPECT_FALSE(cluster.placement().cells().founded().has_added());
  cluster.settle(ShardId(6));
  EXPECT_EQ(cluster.placement().cells().founded().shard_count(), 6U);
  EXPECT_TRUE(close(cluster, 0).ok());
  EXPECT_FALSE(close(cluster, 1).ok());
  EXPECT_TRUE(absl::IsNotFound(close(cluster, 2)));
}

TEST(CellChanges, a_second_node_never_gets_the_only_replica_of_a_new_cell) {
  TestMap cluster(1, 4);
  join(cluster, 1, "");
  ASSERT_TRUE(add(cluster, 1, 2).ok());
  for (const ShardId shard : cluster.placement().cells().shards())
    EXPECT_EQ(cluster.placement().replicas_of(shard), std::vector{NodeId(1)});
  join(cluster, 1, "");
  ASSERT_TRUE(add(cluster, 2, 1).ok());
  EXPECT_EQ(cluster.placement().replicas_of(first_shard_of(CellId(2), cluster.shards)).size(), 3U);
}

// The largest plan of docs/operating/capacity.md: 1,200 processes of 64 core nodes, and 625 cells.
TEST(CellChanges, the_map_has_room_for_two_billion_users_but_never_outgrows_a_frame) {
  TestMap cluster(3, 64);
  cluster.map.set_version(1'000'000);
  ASSERT_TRUE(add(cluster, 1, 64).ok());
  state::ShardPlace place = *cluster.map.places().rbegin();
  place.set_shard(40'000);
  const std::uint64_t node = node_of(ProcessId(1'200), 63).value();
  for (state::PlacedReplica& replica : *place.mutable_replicas()) replica.set_node(node);
  std::ranges::fill(*place.mutable_founders(), node);
  constexpr std::size_t process_bytes = 64 * 3 + 150;
  EXPECT_LT(625 * 64 * (place.ByteSizeLong() + 2) + 1'200 * process_bytes, growing_map_bytes_max);
  EXPECT_LT(growing_map_bytes_max + processes_max * process_bytes, bounds::peer_frame_bytes_max);

  cluster.map.mutable_processes(0)->set_address(std::string(growing_map_bytes_max, 'a'));
  EXPECT_TRUE(absl::IsOutOfRange(add(cluster, 2, 1)));
}

TEST(CellChanges, a_repeated_request_adds_one_cell_and_a_rival_is_refused) {
  TestMap cluster(3, 4);
  ASSERT_TRUE(add(cluster, 1, 8).ok());
  EXPECT_TRUE(add(cluster, 1, 8).ok());
  EXPECT_TRUE(absl::IsAlreadyExists(add(cluster, 1, 4)));
  EXPECT_TRUE(absl::IsAlreadyExists(add(cluster, 3, 4)));
  for (const std::uint32_t shards : {0U, 3U, 128U}) EXPECT_TRUE(absl::IsInvalidArgument(add(cluster, 2, shards)));
  EXPECT_EQ(cluster.placement().cells().all().size(), 2U);
}

TEST(CellChanges, replicas_never_leave_their_region) {
  TestMap cluster(3, 4);
  join(cluster, 2, "west");
  EXPECT_TRUE(absl::IsInvalidArgument(cluster.join())) << "it must name its region";
  EXPECT_TRUE(absl::IsInvalidArgument(add(cluster, 1, 8)));
  EXPECT_TRUE(absl::IsNotFound(add(cluster, 1, 8, "east")));
  EXPECT_TRUE(absl::IsOutOfRange(add(cluster, 1, 8, "west"))) << "two nodes cannot hold three replicas";
  join(cluster, 1, "west");
  ASSERT_TRUE(add(cluster, 1, 8, "west").ok());
  ASSERT_EQ(cluster.run(), 0);
  EXPECT_FALSE(cluster.drain(4).ok());

  join(cluster, 1, "west");
  EXPECT_EQ(cluster.run(), 6);
  ASSERT_TRUE(cluster.drain(4).ok());
  ASSERT_GT(cluster.run(), 0);
  const Placement placement = cluster.placement();
  for (const ShardId shard : placement.raft_groups()) {
    for (const NodeId node : placement.nodes_of(shard)) EXPECT_EQ(node.value() > 4, shard.value() > 4) << shard.value();
  }
}

TEST(CellChanges, a_new_cell_goes_to_the_emptiest_nodes) {
  TestMap cluster(3, 16);
  join(cluster, 3, "");
  ASSERT_TRUE(add(cluster, 1, 16).ok());
  EXPECT_EQ(cluster.placement().nodes_of(ShardId(17)).size(), 3U);
  for (const NodeId node : cluster.placement().nodes_of(ShardId(17))) EXPECT_GT(node.value(), 3U);
  for (const auto& [node, count] : cluster.held()) EXPECT_EQ(count, 16) << node.value();
}

// A recovery with two survivors founds such a cluster.
TEST(CellChanges, shards_with_two_replicas_get_a_third_when_a_node_joins) {
  TestMap cluster(2, 4);
  join(cluster, 1, "");
  ASSERT_GE(cluster.run(), 0);
  for (const ShardId shard : cluster.placement().cells().shards())
    EXPECT_EQ(cluster.placement().nodes_of(shard).size(), 3U);
}

}  // namespace
}  // namespace chasqui::meta::cell_changes_test
