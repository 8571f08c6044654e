#include "core/meta/map_shard.h"

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include <algorithm>
#include <map>
#include <set>

#include "core/meta/moves.h"
#include "core/meta/test_map.h"

namespace chasqui::meta::map_shard_test {
namespace {

struct Founded : TestMap {
  Founded(std::uint64_t processes, std::uint32_t zone_count) : TestMap(processes, 4, zone_count) {
    found_map_shard(map_founders(placement(), [](NodeId) { return Life::Fit; }), shards, map);
  }
  [[nodiscard]] std::vector<NodeId> replicas() const { return placement().replicas_of(map_shard_of(shards)); }
  [[nodiscard]] std::ptrdiff_t up(const std::vector<NodeId>& nodes) const {
    return std::ranges::count_if(nodes, [this](NodeId node) { return life_of(node) <= Life::Unfit; });
  }
  [[nodiscard]] std::size_t most_in_a_zone() const {
    std::map<std::uint64_t, std::size_t> in_zone;
    std::size_t most = 0;
    for (const NodeId node : replicas()) most = std::max(most, ++in_zone[node.value() % zones]);
    return most;
  }
};

TEST(MapShard, has_five_replicas_where_five_serve_and_else_three) {
  Founded t(3, 0);
  for (const std::size_t replicas : {3U, 5U, 5U}) {
    ASSERT_TRUE(t.join().ok());
    ASSERT_GE(t.run(), 0);
    EXPECT_EQ(t.replicas().size(), replicas);
  }
  for (const auto& [drained, replicas] : {std::pair(1U, 5U), std::pair(2U, 3U), std::pair(3U, 3U)}) {
    ASSERT_TRUE(t.drain(drained).ok());
    ASSERT_GE(t.run(), 0);
    EXPECT_EQ(t.replicas().size(), replicas);
    EXPECT_EQ(std::ranges::count(t.replicas(), NodeId(drained)), 0);
  }
}

TEST(MapShard, has_three_replicas_where_one_of_three_zones_would_have_three_of_five) {
  Founded t(7, 3);
  ASSERT_TRUE(t.drain(2).ok());
  ASSERT_TRUE(t.drain(3).ok());
  ASSERT_GE(t.run(), 0);
  EXPECT_EQ(t.replicas().size(), 3U);
  EXPECT_EQ(t.most_in_a_zone(), 1U);
}

TEST(MapShard, is_lost_with_three_of_five_and_with_two_of_shard_0_before_it_is_founded) {
  EXPECT_FALSE(is_map_lost_with({NodeId(1), NodeId(2)}, Founded(5, 0).placement()));
  EXPECT_TRUE(is_map_lost_with({NodeId(1), NodeId(2), NodeId(5)}, Founded(5, 0).placement()));
  EXPECT_TRUE(is_map_lost_with({NodeId(1), NodeId(2)}, TestMap(5, 4).placement()));
  EXPECT_FALSE(is_map_lost_with({NodeId(1), NodeId(5)}, TestMap(5, 4).placement()));
}

RC_GTEST_PROP(MapShardLaw, a_majority_is_up_after_each_move_and_in_the_end_no_zone_has_one, ()) {
  Founded t(*rc::gen::element(3U, 4U, 7U), *rc::gen::element(3U, 4U));
  const ShardId shard = map_shard_of(t.shards);
  for (int step = 0; step < 40; ++step) {
    const NodeId some = *rc::gen::elementOf(t.placement().members());
    switch (*rc::gen::inRange(0, 6)) {
      case 0: RC_ASSERT(t.join().ok()); break;
      case 1: (void)t.drain(some.value()); break;
      case 2: t.lives[some] = *rc::gen::element(Life::Unfit, Life::Away, Life::Gone); break;
      case 3: t.lives.clear(); break;
      default: t.settle(shard);
    }
    const Placement before = t.placement();
    for (const Move& move : t.begin_moves().next) {
      if (move.shard != shard) continue;
      RC_ASSERT(move.replicas.size() >= replicas_wanted && move.replicas.size() <= map_replicas_most);
      RC_ASSERT(2 * t.up(move.replicas) > std::ssize(move.replicas));
      for (const NodeId node : move.replicas) {
        RC_ASSERT(before.holds(node, shard) || (t.life_of(node) == Life::Fit && !before.drains(node)));
      }
    }
    RC_ASSERT(is_whole(t.map, t.shards));
  }
  t.lives.clear();
  RC_ASSERT(t.run() >= 0);
  RC_ASSERT(t.replicas().size() % 2 == 1U);
  RC_ASSERT(2 * t.most_in_a_zone() < t.replicas().size());
  RC_ASSERT(std::ranges::none_of(t.replicas(), [&](NodeId node) { return t.placement().drains(node); }));
}

}  // namespace
}  // namespace chasqui::meta::map_shard_test
