// A cluster too large for all to talk to all (docs/decisions/0027-few-links.md).
#include <gtest/gtest.h>

#include <algorithm>

#include "core/testing/town.h"
#include "proto/peer.pb.h"
#include "proto/state.pb.h"

namespace chasqui::large_cluster_test {
namespace {

using testing::Client;
using testing::Nodes;
using Body = client::ServerFrame;

constexpr std::size_t node_count = 12;

struct City {
  explicit City(const std::vector<std::uint32_t>& levels = {}) : world(node_count, {node_count}, Limits{}, levels) {
    world.run_for(seconds(8));
  }
  Nodes world;
  testing::Login ana = world.provision("ana", 1);
  testing::Login beto = world.provision("beto", 2);
  ConversationId both = ConversationId::direct(ana.user, beto.user);
  ShardId of_both = shard_of(both, world.shards());

  [[nodiscard]] std::size_t far_from(std::size_t node) const {
    std::size_t other = node_count;
    while (other == node || world.are_neighbours(node, other)) --other;
    return other;
  }
  std::size_t frames_between_far_nodes() {
    world.frames_sent.clear();
    world.run_for(seconds(6));
    std::size_t frames = 0;
    for (const auto& [ends, count] : world.frames_sent)
      frames += world.are_neighbours(ends.first, ends.second) ? 0 : count;
    return frames;
  }
  std::size_t leader_known_at(std::size_t node) { return world.node(node).standing(of_both).leader.value(); }
  std::uint32_t level_at(std::size_t node, ShardId shard) {
    world.node(node).write_rows();
    state::Shard numbers;
    return numbers.ParseFromString(world.store(node).get(keys::numbers(shard)).value_or("")) ? numbers.feature_level()
                                                                                             : 0;
  }
};

bool is_news(const std::string& bytes) {
  peer::PeerFrame frame;
  return frame.ParseFromString(bytes) && frame.has_leader_news();
}

TEST(LargeCluster, at_rest_only_neighbours_talk_and_the_level_has_risen) {
  City city;
  EXPECT_EQ(city.frames_between_far_nodes(), 0U);
  for (std::uint32_t shard = 0; shard < node_count; ++shard) {
    EXPECT_EQ(city.level_at(shard + 1, ShardId(shard)), levels::newest) << shard;
  }
  EXPECT_FALSE(city.world.restart_as(node_count, levels::new_stores));
}

TEST(LargeCluster, a_node_that_starts_again_is_ready_by_its_neighbours_alone) {
  City city;
  city.world.flush(5);
  city.world.kill(5);
  city.world.run_for(seconds(3));
  city.world.restart(5);
  city.world.run_for(milliseconds(500));
  EXPECT_TRUE(city.world.node(5).ready());
  city.world.run_for(seconds(6));
  EXPECT_EQ(city.frames_between_far_nodes(), 0U);
}

TEST(LargeCluster, all_hear_of_a_new_leader_and_a_message_that_waited_is_accepted) {
  City city;
  const std::size_t leader = city.world.leader_of(city.of_both);
  const Client ana = city.world.connect(city.far_from(leader), city.ana);
  city.world.run_for(milliseconds(100));
  city.world.kill(leader, false);
  city.world.send_frame(ana, testing::send(1, city.both));
  city.world.run_for(seconds(3));
  EXPECT_EQ(city.world.received(ana, Body::kAccepted).size(), 1U);
  for (std::size_t node = 1; node <= node_count; ++node) {
    if (node == leader) continue;
    EXPECT_EQ(city.leader_known_at(node), city.world.leader_of(city.of_both)) << node;
  }
}

TEST(LargeCluster, news_that_was_lost_is_told_again) {
  City city;
  const std::size_t leader = city.world.leader_of(city.of_both);
  const std::size_t far = city.far_from(leader);
  city.world.is_dropped = [](std::size_t, std::size_t, const std::string& frame) { return is_news(frame); };
  city.world.input(leader, Drain{});
  city.world.run_for(seconds(2));
  const std::size_t next = city.world.leader_of(city.of_both);
  ASSERT_NE(next, leader);
  std::size_t unaware = far;
  while (city.leader_known_at(unaware) == next) --unaware;
  city.world.is_dropped = nullptr;
  city.world.run_for(seconds(3));
  EXPECT_EQ(city.leader_known_at(unaware), next);
}

TEST(LargeCluster, a_leader_that_a_far_node_misses_gives_way_until_the_cut_is_over) {
  City city;
  const std::size_t leader = city.world.leader_of(city.of_both);
  const std::size_t far = city.far_from(leader);
  const Client ana = city.world.connect(far, city.ana);
  city.world.run_for(milliseconds(100));
  city.world.cut(leader, far);
  for (int tries = 0; tries < 3; ++tries) {
    city.world.send_frame(ana, testing::send(1, city.both));
    city.world.run_for(seconds(3));
  }
  EXPECT_FALSE(city.world.received(ana, Body::kAccepted).empty());
  const std::size_t next = city.world.leader_of(city.of_both);
  EXPECT_NE(next, leader);
  for (int i = 0; i < 10; ++i) {
    city.world.run_for(seconds(2));
    ASSERT_EQ(city.world.leader_of(city.of_both), next);
  }
  city.world.mend(leader, far);
  city.world.run_for(seconds(15));
  EXPECT_EQ(city.world.leader_of(city.of_both), leader);
}

// No level is agreed while a node has never answered: so who starts again beats with all, and the others with few.
TEST(LargeCluster, a_shard_stays_at_home_where_only_that_node_beats_with_all) {
  constexpr std::size_t home = 3;
  Nodes world(node_count, {node_count});
  world.kill(node_count - 3, false);
  world.run_for(seconds(5));
  world.kill(home);
  world.restart(home);
  world.run_for(seconds(10));
  const std::size_t leads = world.count_notes(home, NoteKind::ShardLeads);
  world.run_for(seconds(20));
  EXPECT_EQ(world.shards_led(home), 1U);
  EXPECT_EQ(world.count_notes(home, NoteKind::ShardLeads), leads);
}

TEST(LargeCluster, who_is_cut_off_from_its_replicas_or_from_most_nodes_reaches_no_majority) {
  City city;
  EXPECT_TRUE(city.world.node(8).reaches_majority());
  for (const std::size_t node : {6U, 7U, 9U, 10U}) city.world.cut(8, node);
  for (std::size_t node = 5; node <= 10; ++node) city.world.cut(1, node);
  city.world.run_for(milliseconds(10));
  EXPECT_FALSE(city.world.node(8).reaches_majority());
  EXPECT_FALSE(city.world.node(1).reaches_majority());
  EXPECT_TRUE(city.world.node(9).reaches_majority());
}

TEST(LargeCluster, an_older_program_in_a_new_cluster_hears_of_all_leaders) {
  std::vector<std::uint32_t> programs(node_count, levels::newest);
  programs.back() = levels::first;
  City city(programs);
  for (std::uint32_t shard = 0; shard < node_count; ++shard) {
    EXPECT_EQ(city.world.node(node_count).standing(ShardId(shard)).leader.value(), shard + 1);
  }
}

TEST(LargeCluster, older_programs_are_served_as_before_until_the_last_one_is_upgraded) {
  City city(std::vector<std::uint32_t>(node_count, levels::first));
  for (std::size_t node = 1; node < node_count; ++node) ASSERT_TRUE(city.world.restart_as(node, levels::newest));
  city.world.run_for(seconds(8));
  EXPECT_TRUE(city.world.node(node_count).ready());
  EXPECT_GT(city.frames_between_far_nodes(), node_count * node_count);
  ASSERT_TRUE(city.world.restart_as(2, levels::first)) << "one can go back";
  ASSERT_TRUE(city.world.restart_as(2, levels::newest));
  ASSERT_TRUE(city.world.restart_as(node_count, levels::newest));
  city.world.run_for(seconds(12));
  EXPECT_EQ(city.level_at(1, ShardId(0)), levels::newest);
  EXPECT_EQ(city.frames_between_far_nodes(), 0U);
}

}  // namespace
}  // namespace chasqui::large_cluster_test
