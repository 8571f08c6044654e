// Idle shards stop their heartbeats, and still fail over and serve linearizable reads.
#include <gtest/gtest.h>
#include "core/node.h"
#include "core/testing/town.h"
#include "proto/peer.pb.h"

namespace chasqui::liveness_test {

namespace {

using testing::Nodes;

int raft_frames_within(Nodes& world, Duration time) {
  int frames = 0;
  world.on_output = [&frames](const Output& output) {
    const auto* send = std::get_if<PeerSend>(&output);
    peer::PeerFrame frame;
    if (send != nullptr && frame.ParseFromString(send->bytes) && frame.has_raft()) ++frames;
  };
  world.run_for(time);
  world.on_output = nullptr;
  return frames;
}

struct Quiescence : ::testing::Test, testing::Town {
  Quiescence() { world.run_for(seconds(30)); }

  [[nodiscard]] std::size_t led_by_survivors() const { return world.shards_led(2) + world.shards_led(3); }
};

TEST_F(Quiescence, an_idle_cluster_sends_no_raft_messages) {
  EXPECT_EQ(raft_frames_within(world, seconds(10)), 0);
}

TEST_F(Quiescence, operators_see_quiesced_replicas_as_up_to_date) {
  EXPECT_EQ(world.node(1).watch(world.now()).replicas_behind, 0U);
  const ShardStanding standing = world.node(world.leader_of(of_both)).standing(of_both);
  ASSERT_EQ(standing.replicas.size(), 3U);
  for (const auto& [node, has_log, keeps_up] : standing.replicas) EXPECT_TRUE(has_log && keeps_up) << node.value();
}

TEST_F(Quiescence, a_send_is_accepted_without_waiting_for_a_timer) {
  const testing::Client phone = world.connect(1, ana);
  world.run_for(seconds(2));
  world.send_frame(phone, testing::send(1, both));
  world.run_for(milliseconds(20));
  EXPECT_EQ(world.received(phone, client::ServerFrame::kAccepted).size(), 1U);
}

TEST_F(Quiescence, the_shards_of_a_paused_node_fail_over_within_two_seconds) {
  world.stop(1, true);
  world.run_for(seconds(2));
  EXPECT_EQ(led_by_survivors(), world.shards().value);
}

TEST_F(Quiescence, a_leader_that_receives_nothing_is_replaced_within_three_seconds) {
  world.is_dropped = [](std::size_t, std::size_t to, const std::string&) { return to == 1; };
  world.run_for(seconds(3));
  EXPECT_EQ(led_by_survivors(), world.shards().value);
}

TEST_F(Quiescence, one_follower_that_misses_its_leader_does_not_depose_it) {
  const std::size_t losses = world.count_notes(1, NoteKind::ShardFollows);
  world.is_dropped = [](std::size_t from, std::size_t to, const std::string&) { return from == 1 && to == 2; };
  world.run_for(seconds(10));
  EXPECT_EQ(world.count_notes(1, NoteKind::ShardFollows), losses);
}

TEST_F(Quiescence, shards_quiesce_without_a_failed_node_and_it_catches_up_later) {
  world.kill(1);
  world.run_for(seconds(15));
  EXPECT_EQ(raft_frames_within(world, seconds(5)), 0);
  world.restart(1);
  world.run_for(seconds(15));
  EXPECT_EQ(world.shards_led(1), 2U);
}

TEST_F(Quiescence, a_read_needs_a_quorum_but_no_log_entry) {
  const std::size_t leader = world.leader_of(of_beto);
  const testing::Client phone = world.connect(leader, beto);
  const auto read = [&] {
    world.run_for(seconds(1));
    client::ClientFrame frame;
    frame.set_request_id(9);
    frame.mutable_sync();
    world.send_frame(phone, frame);
    world.run_for(milliseconds(20));
    return world.received(phone, client::ServerFrame::kSync).size();
  };
  world.run_for(seconds(15));
  const std::size_t entries = world.log_of(leader, of_beto).entries.size();
  EXPECT_EQ(read(), 1U);
  EXPECT_EQ(world.log_of(leader, of_beto).entries.size(), entries);
  world.run_for(seconds(1));
  world.mute(of_beto, true);
  EXPECT_EQ(read(), 1U) << "the second read was served without a quorum";
}

TEST(Resignation, a_node_without_a_replica_learns_that_a_live_leader_has_lost_its_majority) {
  Nodes world(5, {20});
  world.run_for(seconds(15));
  for (const std::size_t node : {3U, 4U, 5U}) world.kill(node);
  world.run_for(seconds(10));
  const std::size_t leaderless = 20 - world.shards_led(1) - world.shards_led(2);
  for (const std::size_t node : {1U, 2U})
    EXPECT_EQ(world.node(node).watch(world.now()).shards_without_leader, leaderless) << node;
}

TEST(QuiescenceAfterRestart, a_node_becomes_ready_although_its_shards_quiesce_during_a_long_replay) {
  Nodes world(3, {96});
  world.run_for(seconds(15));
  world.kill(1);
  world.run_for(seconds(5));
  world.is_dropped = [](std::size_t, std::size_t to, const std::string& bytes) {
    peer::PeerFrame frame;
    return to == 1 && frame.ParseFromString(bytes) && frame.has_raft();
  };
  world.restart(1);
  world.run_for(milliseconds(300));  // from now on, the first heartbeat is also the last
  world.is_dropped = nullptr;
  world.run_for(seconds(2));
  EXPECT_TRUE(world.node(1).ready());
}

TEST(QuiescenceDuringUpgrade, heartbeats_continue_for_an_older_node) {
  Nodes world(3, {6}, Limits{}, {levels::newest, levels::newest, levels::moves});
  world.run_for(seconds(30));
  EXPECT_GE(raft_frames_within(world, seconds(1)), 60);
}

}  // namespace

}  // namespace chasqui::liveness_test
