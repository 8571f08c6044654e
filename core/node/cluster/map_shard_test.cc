// The cluster map in a shard of its own: what it outlives, and the way back when it has lost its majority.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>

#include "core/testing/short_logs_town.h"

namespace chasqui::node_map_shard_test {
namespace {

using ::testing::HasSubstr;

Limits impatient() {
  Limits limits = testing::short_logs();
  limits.gone_after_ms = 10'000;
  return limits;
}

// Of the two shards 0 lies at the nodes 1 to 3, and 1 at 2 to 4.
struct Town {
  explicit Town(std::size_t founders) : world(founders, {2}, impatient()) { world.run_for(seconds(8)); }
  MapAnswer invite(std::size_t at) {
    peer::MapWish wish;
    wish.mutable_invite()->set_word_hash(std::string(32, ++word));
    return world.wish(at, wish);
  }
  MapAnswer rescue(std::size_t at, bool is_trial = false) {
    peer::MapWish wish;
    wish.mutable_rescue()->set_is_trial(is_trial);
    MapAnswer answer = world.wish(at, wish);
    for (int i = 0; i < 5 && answer.code == client::UNAVAILABLE; ++i) {
      world.run_for(seconds(1));
      answer = world.wish(at, wish);
    }
    return answer;
  }
  void found() {
    ASSERT_EQ(invite(1).code, 0U);
    world.run_for(seconds(5));
  }
  [[nodiscard]] std::vector<std::uint64_t> with_map(std::size_t as_known_at) const {
    std::vector<std::uint64_t> nodes;
    for (const NodeId node : world.placement(as_known_at).nodes_of(map_shard)) nodes.push_back(node.value());
    std::ranges::sort(nodes);
    return nodes;
  }

  static constexpr ShardId map_shard{2};
  testing::Nodes world;
  char word = 'a';
};

TEST(MapShard, outlives_two_nodes_that_take_shard_0_with_them) {
  Town t(5);
  t.found();
  EXPECT_EQ(t.with_map(5), (std::vector<std::uint64_t>{1, 2, 3, 4, 5}));
  const std::vector<NodeId> of_shard_0 = t.world.placement(1).replicas_of(ShardId(0));
  t.world.kill(of_shard_0[0].value());
  t.world.kill(of_shard_0[1].value());
  t.world.run_for(seconds(5));
  const std::size_t left = of_shard_0[2].value();
  EXPECT_EQ(t.world.leader_of(ShardId(0)), 0U);
  EXPECT_EQ(t.invite(left).code, 0U);
  EXPECT_THAT(t.rescue(left).message, HasSubstr("needs no rescue"));
}

TEST(MapShard, is_rescued_at_one_node_and_not_in_a_hurry_and_those_that_come_back_forget_the_old_group) {
  Town t(7);
  t.found();
  for (const std::size_t node : {1U, 2U, 3U}) t.world.kill(node);
  t.world.run_for(seconds(3));
  EXPECT_THAT(t.rescue(4).message, HasSubstr("unreachable from this node for 10 s"));
  EXPECT_NE(t.invite(4).code, 0U);
  t.world.run_for(seconds(8));
  EXPECT_THAT(t.rescue(6).message, HasSubstr("run the command on node 4"));
  EXPECT_EQ(t.rescue(4, true).code, 0U);
  EXPECT_EQ(t.with_map(4), (std::vector<std::uint64_t>{1, 2, 3, 4, 5}));
  ASSERT_EQ(t.rescue(4).code, 0U);
  t.world.run_for(milliseconds(2));
  t.world.kill(5);  // amid erasing what it had of the old one
  t.world.restart(5);
  t.world.run_for(seconds(5));
  EXPECT_EQ(t.with_map(7), (std::vector<std::uint64_t>{4, 5, 6}));
  EXPECT_EQ(t.invite(7).code, 0U);

  for (const std::size_t node : {1U, 2U, 3U}) t.world.restart(node);
  t.world.run_for(seconds(15));
  EXPECT_TRUE(t.world.run_until_ready());
  EXPECT_EQ(t.with_map(1).size(), 5U);
  for (std::size_t node = 1; node <= 7; ++node) {
    EXPECT_EQ(t.world.has_log(node, Town::map_shard), std::ranges::count(t.with_map(1), node) > 0) << node;
  }
  t.world.kill(4);
  t.world.kill(5);
  t.world.run_for(seconds(5));
  EXPECT_EQ(t.invite(1).code, 0U) << "those that came back vote in the new group";
}

TEST(MapShard, what_a_part_that_was_only_cut_off_has_changed_gives_way_to_the_rescued_map) {
  Town t(7);
  t.found();
  const auto each_link = [&](auto act) {
    for (std::size_t a = 1; a <= 3; ++a) {
      for (std::size_t b = 4; b <= 7; ++b) (t.world.*act)(a, b);
    }
  };
  each_link(&testing::Nodes::cut);
  t.world.run_for(seconds(12));
  peer::MapWish drain;
  drain.set_drain(7);
  ASSERT_EQ(t.world.wish(1, drain).code, 0U);
  ASSERT_EQ(t.rescue(4).code, 0U);
  t.world.run_for(seconds(3));
  EXPECT_TRUE(t.world.placement(1).drains(NodeId(7)));
  each_link(&testing::Nodes::mend);
  t.world.run_for(seconds(15));
  for (std::size_t node = 1; node <= 7; ++node) {
    EXPECT_FALSE(t.world.placement(node).drains(NodeId(7))) << node;
    EXPECT_EQ(t.with_map(node), t.with_map(4)) << node;
  }
  EXPECT_TRUE(t.world.run_until_ready());
}

TEST(MapShard, is_founded_by_a_rescue_in_a_large_cluster_that_never_changed_and_lost_stores_come_back_then) {
  Town t(12);
  for (const std::size_t node : {1U, 2U}) t.world.lose_store(node);
  for (const std::size_t node : {1U, 2U}) t.world.restart(node);
  t.world.run_for(seconds(12));
  ASSERT_EQ(t.rescue(3).message, "");
  t.world.run_for(seconds(5));
  EXPECT_EQ(t.with_map(12), (std::vector<std::uint64_t>{3, 4, 5, 6, 7}));
  EXPECT_EQ(t.invite(12).code, 0U);
  EXPECT_EQ(t.world.say_replaced(3, 2).code, 0U);
  t.world.run_for(seconds(10));
  EXPECT_EQ(t.with_map(2), t.with_map(3)) << "it is linked with the others again";
  EXPECT_EQ(t.world.leader_of(ShardId(0)), 0U) << "what only the lost ones had confirmed is not given up";
}

}  // namespace
}  // namespace chasqui::node_map_shard_test
