#include "core/meta/moves.h"

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include <algorithm>
#include <ranges>
#include <set>

#include "core/meta/fatal_pairs.h"
#include "core/meta/test_map.h"
#include "core/wire/map_delta.h"

namespace chasqui::meta::moves_test {
namespace {

bool is_up(Life life) {
  return life == Life::Fit || life == Life::Unfit;
}

void check_move(const TestMap& t, const Placement& before, const Move& move) {
  const auto up = [&](const std::vector<NodeId>& nodes) {
    return std::ranges::count_if(nodes, [&](NodeId node) { return is_up(t.life_of(node)); });
  };
  RC_ASSERT(move.replicas.size() == replicas_wanted);
  RC_ASSERT(std::set(move.replicas.begin(), move.replicas.end()).size() == replicas_wanted);
  RC_ASSERT(up(move.replicas) >= std::max<std::ptrdiff_t>(2, up(before.replicas_of(move.shard))));
  std::set<std::uint32_t> zones;
  for (const Member& member : before.described()) {
    if (!before.drains(member.node)) zones.insert(member.zone);
  }
  for (const NodeId node : move.replicas) {
    if (before.holds(node, move.shard)) continue;
    RC_ASSERT(t.life_of(node) == Life::Fit && !before.drains(node));
    if (zones.size() < replicas_wanted) continue;
    const auto shares_zone = [&](NodeId other) { return other.value() % t.zones == node.value() % t.zones; };
    RC_ASSERT(std::ranges::count_if(move.replicas, shares_zone) == 1);
  }
}

// Nodes come, drain, go and return at any moment of any move.
RC_GTEST_PROP(MovesLaw, no_move_costs_a_live_replica_or_a_zone_and_few_come_to_a_node_at_a_time, ()) {
  TestMap t(*rc::gen::element(1U, 3U, 4U, 7U), *rc::gen::inRange(1U, 20U), *rc::gen::element(0U, 3U, 4U));
  for (int step = 0; step < 30; ++step) {
    const NodeId some = *rc::gen::elementOf(t.placement().members());
    switch (*rc::gen::inRange(0, 8)) {
      case 0: RC_ASSERT(t.join().ok()); break;
      case 1: (void)t.drain(some.value()); break;
      case 2: t.lives[some] = *rc::gen::element(Life::Unfit, Life::Away, Life::Gone); break;
      case 3: t.lives.clear(); break;
      default: t.settle(ShardId(*rc::gen::inRange(0U, t.shards.value)));
    }
    const Placement before = t.placement();
    for (const Move& move : t.begin_moves().next) {
      if (before.moves_since(move.shard) == 0) check_move(t, before, move);
    }
    RC_ASSERT(is_whole(t.map, t.shards));
    std::map<NodeId, int> coming;
    const Placement after = t.placement();
    for (std::uint32_t shard = 0; shard < t.shards.value; ++shard) {
      for (const Holder& holder : after.holders_of(ShardId(shard))) {
        if (holder.comes && !holder.goes) RC_ASSERT(++coming[holder.node] <= 2);
      }
    }
  }
  t.lives.clear();
  RC_ASSERT(t.run() >= 0);
  for (const auto& [node, held] : t.held()) RC_ASSERT(held == 0 || !t.placement().drains(node));
}

RC_GTEST_PROP(MovesLaw, those_that_join_get_their_share_and_hardly_more_is_copied, ()) {
  TestMap t(*rc::gen::inRange(3U, 12U), *rc::gen::inRange(8U, 80U));
  RC_ASSERT(t.run() >= 0);
  const std::size_t founders = t.placement().members().size();
  for (auto left = *rc::gen::inRange(1, 5); left > 0; --left) RC_ASSERT(t.join().ok());
  const int made = t.run();
  const std::map<NodeId, int> held = t.held();
  int needed = 0;
  for (const auto& [node, count] : held) needed += node.value() > founders ? count : 0;
  const auto [least, most] = std::ranges::minmax_element(held, {}, [](const auto& one) { return one.second; });
  RC_ASSERT(most->second - least->second <= 1);
  RC_ASSERT(made >= needed && made <= needed + needed / 10 + 1);
}

// Each node joins while the moves for the earlier ones are at any stage.
RC_GTEST_PROP(MovesLaw, nine_nodes_in_three_zones_that_grew_from_three_have_few_fatal_pairs, ()) {
  TestMap t(3, *rc::gen::element(36U, 48U, 64U), 3);
  for (int joined = 0; joined < 6; ++joined) {
    RC_ASSERT(t.join().ok());
    for (int rounds = *rc::gen::inRange(0, 3); rounds > 0; --rounds) {
      for (const Move& move : t.begin_moves().next) {
        if (*rc::gen::arbitrary<bool>()) t.settle(move.shard);
      }
    }
  }
  RC_ASSERT(t.run() >= 0);
  RC_ASSERT(count_fatal_pairs(t.placement()) <= 15U);
}

TEST(Moves, a_replaced_node_adds_no_fatal_pair) {
  TestMap t(3, 36, 3);
  for (int joined = 0; joined < 6; ++joined) ASSERT_TRUE(t.join().ok());
  ASSERT_EQ(t.run(), 72);
  ASSERT_EQ(count_fatal_pairs(t.placement()), 9U);
  ASSERT_TRUE(t.join().ok());
  ASSERT_TRUE(t.drain(4).ok());
  EXPECT_EQ(t.run(), 12);
  EXPECT_EQ(count_fatal_pairs(t.placement()), 9U);
}

TEST(Moves, an_even_cluster_with_many_fatal_pairs_is_left_alone) {
  TestMap t(9, 27, 3);
  for (std::uint32_t shard = 0; shard < 27; ++shard) {
    state::ShardPlace& place = *t.map.add_places();
    place.set_shard(shard);
    for (const std::uint64_t node : {1 + shard % 3 * 3, 2 + shard / 3 % 3 * 3, 3 + shard / 9 * 3})
      place.add_replicas()->set_node(node);
  }
  EXPECT_EQ(t.run(), 0);
  EXPECT_EQ(count_fatal_pairs(t.placement()), 27U);
}

TEST(Moves, one_node_keeps_all_until_there_are_three_which_then_lead_alike) {
  TestMap t(1, 12);
  ASSERT_TRUE(t.join().ok());
  EXPECT_EQ(t.run(), 0);
  ASSERT_TRUE(t.join().ok());
  EXPECT_EQ(t.run(), 24);
  std::map<NodeId, int> homes;
  for (std::uint32_t shard = 0; shard < 12; ++shard) ++homes[t.placement().replicas_of(ShardId(shard)).front()];
  EXPECT_EQ(homes, (std::map<NodeId, int>{{NodeId(1), 4}, {NodeId(2), 4}, {NodeId(3), 4}}));
}

TEST(Moves, after_a_recovery_no_shard_gets_its_third_replica_while_a_single_copy_waits) {
  TestMap t(4, 16);
  for (std::uint32_t shard = 0; shard < 16; ++shard) {
    state::ShardPlace place;
    place.set_shard(shard);
    place.add_replicas()->set_node(1 + shard % 4);
    if (shard < 10) place.add_replicas()->set_node(1 + (shard + 1) % 4);
    wire::put(std::move(place), t.map);
  }
  const auto is_single = [&t](ShardId shard) { return t.placement().replicas_of(shard).size() == 1; };
  int rounds = 0;
  for (; std::ranges::any_of(t.placement().cells().shards(), is_single) && rounds < 16; ++rounds) {
    const Moves moves = t.begin_moves();
    const bool does_one_wait = std::ranges::any_of(t.placement().cells().shards(), is_single);
    for (const Move& move : moves.next) {
      EXPECT_TRUE(move.shard.value() >= 10 || !does_one_wait) << "shard " << move.shard.value();
      t.settle(move.shard);
    }
  }
  EXPECT_GT(rounds, 1);
  ASSERT_GE(t.run(), 0);
  for (std::uint32_t shard = 0; shard < 16; ++shard) EXPECT_EQ(t.placement().replicas_of(ShardId(shard)).size(), 3U);
}

TEST(Moves, who_is_away_keeps_its_shards_and_who_is_gone_does_not) {
  TestMap t(5, 10);
  t.lives[NodeId(2)] = Life::Away;
  EXPECT_EQ(t.run(), 0);
  t.lives[NodeId(2)] = Life::Gone;
  EXPECT_GE(t.run(), 6);
  EXPECT_EQ(t.held()[NodeId(2)], 0);
}

TEST(Moves, of_many_that_are_gone_at_once_only_those_move_that_an_operator_drains) {
  TestMap t(12, 24, 4);
  for (const std::uint64_t node : {1U, 5U, 9U}) t.lives[NodeId(node)] = Life::Gone;
  const Moves moves = t.begin_moves();
  EXPECT_TRUE(moves.next.empty());
  EXPECT_EQ(moves.held_back, 3U);
  const std::map<NodeId, int> before = t.held();
  ASSERT_TRUE(t.drain(1).ok());
  EXPECT_EQ(t.run(), before.at(NodeId(1)));
  EXPECT_EQ(t.held()[NodeId(5)], before.at(NodeId(5)));
}

TEST(Moves, two_of_thirty_are_no_more_than_a_tenth) {
  TestMap t(30, 30);
  t.lives = {{NodeId(1), Life::Gone}, {NodeId(15), Life::Gone}};
  EXPECT_GE(t.run(), 6);
  EXPECT_EQ(t.held()[NodeId(1)] + t.held()[NodeId(15)], 0);
}

// Seed 1084 of --changing --seconds 40: the process lost its disk while both voted.
TEST(Moves, no_shard_moves_from_one_node_of_a_process_to_another) {
  TestMap t(3, 6);
  t.map.mutable_processes(0)->add_nodes(4097);
  t.map.mutable_processes(0)->set_is_founder(false);
  for (std::uint32_t shard = 0; shard < 6; ++shard) {
    state::ShardPlace& place = *t.map.add_places();
    place.set_shard(shard);
    for (const std::uint64_t node : {1U, 2U, 3U}) place.add_replicas()->set_node(node);
  }
  EXPECT_EQ(t.run(), 0);
}

// Seed 666, likewise.
TEST(Moves, who_has_joined_and_never_ran_is_not_among_those_that_are_lost) {
  TestMap t(4, 8);
  ASSERT_TRUE(t.join().ok());
  ASSERT_FALSE(t.begin_moves().next.empty());
  t.lives = {{NodeId(1), Life::Gone}, {NodeId(5), Life::Gone}};
  EXPECT_GT(t.run(), 0);
  EXPECT_EQ(t.held()[NodeId(1)] + t.held()[NodeId(5)], 0);
}

TEST(Moves, a_shard_whose_next_node_is_gone_stays_where_it_was) {
  TestMap t(3, 4);
  ASSERT_TRUE(t.join().ok());
  const Move move = t.begin_moves().next.front();
  t.lives[NodeId(4)] = Life::Gone;
  EXPECT_EQ(t.run(), 0);
  EXPECT_TRUE(
      std::ranges::is_permutation(t.placement().nodes_of(move.shard), t.placement().first_replicas_of(move.shard)));
}

TEST(Moves, a_move_that_was_turned_back_does_not_wait_for_a_node_that_is_gone) {
  TestMap t(3, 4);
  ASSERT_TRUE(t.join().ok());
  const ShardId shard = t.begin_moves().next.front().shard;
  const std::vector<Holder> holders = t.placement().holders_of(shard);
  const NodeId former = std::ranges::find_if(holders, &Holder::goes)->node;
  t.lives = {{NodeId(4), Life::Gone}};
  t.begin_moves();
  ASSERT_EQ(std::ranges::count(t.placement().replicas_of(shard), former), 1);

  t.lives = {{former, Life::Gone}};
  t.begin_moves();
  EXPECT_EQ(std::ranges::count(t.placement().replicas_of(shard), former), 0);
}

// Seed 7000210 of --changing --seconds 40.
TEST(Moves, so_does_one_of_a_node_that_drains_if_no_other_can_take_it) {
  TestMap t(4, 4);
  ASSERT_TRUE(t.drain(3).ok());
  const Move move = t.begin_moves().next.front();
  for (const Holder& holder : t.placement().holders_of(move.shard)) {
    if (holder.comes) t.lives = {{holder.node, Life::Gone}};
  }
  EXPECT_GE(t.run(), 0);
  EXPECT_TRUE(
      std::ranges::is_permutation(t.placement().nodes_of(move.shard), t.placement().first_replicas_of(move.shard)));
}

}  // namespace
}  // namespace chasqui::meta::moves_test
