// The decision that a node is degraded, and the measurements behind it. The simulator's I72 covers whole clusters.
#include "core/node/cluster/degradation.h"

#include <gtest/gtest.h>

#include <numeric>

#include "core/node/cluster/delay_window.h"
#include "core/testing/town.h"

namespace chasqui::testing::degradation_test {
namespace {

TEST(DelayWindow, one_stall_outweighs_many_fast_syncs_but_a_hiccup_does_not) {
  const auto second_with = [](Duration stall) {
    DelayWindow window;
    for (int i = 0; i < 199; ++i) window.add(milliseconds(1));
    window.add(stall);
    window.end_second();
    return window.last_second();
  };
  EXPECT_EQ(second_with(milliseconds(1)), milliseconds(1));
  EXPECT_LT(second_with(milliseconds(100)), milliseconds(11));
  EXPECT_GT(second_with(milliseconds(800)), milliseconds(600));
}

TEST(DelayWindow, ignores_idle_seconds_and_forgets_old_ones) {
  DelayWindow window;
  for (const int ms : {30, 10, 20}) {
    window.add(milliseconds(ms));
    window.end_second();
    window.end_second();
  }
  EXPECT_EQ(window.median(), milliseconds(20));
  EXPECT_EQ(window.reached_in(3), milliseconds(10));
  EXPECT_EQ(window.reached_in(4), Duration());
  for (std::size_t i = 0; i < DelayWindow::length_s; ++i) window.end_second();
  EXPECT_EQ(window.median(), Duration());
}

struct DegradedDisk : ::testing::Test {
  void run(int length_s, int own_ms, int peers_ms = 5, bool is_busy = false) {
    PerResource<DelayComparison> delays;
    delays.of(NodeResource::Disk) = {milliseconds(own_ms), milliseconds(own_ms), milliseconds(50),
                                     milliseconds(peers_ms), milliseconds(peers_ms)};
    for (int i = 0; i < length_s; ++i) {
      now = now + seconds(1);
      degradation.update(now, delays, is_busy, notes);
      degradation.check_invariants();
    }
  }
  int probation_after_a_fault_s() {
    run(1, 300);
    int waited_s = 0;
    for (; degradation.withheld_percent() == 100; ++waited_s) run(1, 5);
    return waited_s;
  }

  Degradation degradation;
  MonoTime now;
  Outputs notes;
};

TEST_F(DegradedDisk, needs_a_large_ratio_a_noticeable_difference_and_a_comparison) {
  run(1, 70);
  run(1, 900, 300);
  run(1, 900, 0);
  run(1, 900, 5, true);
  EXPECT_TRUE(notes.empty());
  run(5, 71);
  EXPECT_TRUE(degradation.is_slow());
  EXPECT_EQ(notes.size(), 1U);
}

TEST_F(DegradedDisk, stays_slow_near_the_threshold_and_while_its_peers_are_idle) {
  run(1, 300);
  run(100, 36, 0);
  EXPECT_TRUE(degradation.is_slow());
  run(1, 35, 0);
  EXPECT_FALSE(degradation.is_slow());
}

TEST_F(DegradedDisk, returns_gradually_and_later_after_each_relapse) {
  for (const int expected_s : {30, 60, 120, 240, 480, 480}) EXPECT_EQ(probation_after_a_fault_s(), expected_s);
  run(15, 5);
  EXPECT_EQ(degradation.withheld_percent(), 49U);
  run(600, 5);
  EXPECT_EQ(degradation.withheld_percent(), 0U);
  EXPECT_EQ(probation_after_a_fault_s(), 30);
}

TEST(NodePerformance, the_stages_show_where_a_message_has_waited) {
  Town t;
  t.world.link_time = milliseconds(20);
  t.world.run_for(seconds(30));
  const std::size_t leader = t.world.leader_of(t.of_both);
  const std::size_t gateway = t.other_than(leader, t.world.leader_of(t.of_beto));
  const Client ana = t.world.connect(leader, t.ana);
  t.world.connect(gateway, t.beto);
  t.world.run_for(seconds(2));
  const auto times = [&](std::size_t node, MessageStage stage) {
    return t.world.node(node).performance().stages.of(stage);
  };
  const auto total_ms = [&](std::size_t node, MessageStage stage) {
    return static_cast<double>(times(node, stage).sum().ns) / 1e6;
  };
  t.world.send_frame(ana, send(1, t.both));
  t.world.run_for(seconds(5));
  EXPECT_NEAR(total_ms(leader, MessageStage::Replication), 40, 5);
  EXPECT_NEAR(total_ms(gateway, MessageStage::Delivery), leader == t.world.leader_of(t.of_beto) ? 20 : 40, 5);
  EXPECT_NEAR(static_cast<double>(t.world.node(leader).performance().links.at(0).round_trip.ns) / 1e6, 40, 5);

  // Two entries wait for the disk, and the third message for one of them.
  t.world.hold_syncs(leader, true);
  for (std::uint64_t number = 2; number <= 4; ++number) {
    t.world.send_frame(ana, send(number, t.both));
    t.world.run_for(milliseconds(100));
  }
  t.world.hold_syncs(leader, false);
  t.world.run_for(seconds(1));
  EXPECT_NEAR(total_ms(leader, MessageStage::DiskSync), 500, 20);
  EXPECT_NEAR(total_ms(leader, MessageStage::Queue), 100, 10);
  const Latencies applied = times(leader, MessageStage::Apply);
  EXPECT_EQ(std::reduce(applied.counts().begin(), applied.counts().end()), 4U);
}

// Reports one sync per second at each node, of the given length. Zero reports none.
void report_syncs(Nodes& world, int length_s, const std::vector<int>& lengths_ms) {
  for (int second = 0; second < length_s; ++second) {
    for (std::size_t i = 0; i < lengths_ms.size(); ++i)
      world.input(i + 1, LogAppended{AppendId(), milliseconds(lengths_ms[i])});
    world.run_for(seconds(1));
  }
}

TEST(NodePerformance, an_idle_standalone_node_forgets_its_slow_syncs) {
  Nodes world(1);
  report_syncs(world, 20, {300});
  ASSERT_EQ(world.node(1).performance().disk_sync, milliseconds(300));
  world.run_for(seconds(25));
  report_syncs(world, 2, {2});
  EXPECT_LE(world.node(1).performance().disk_sync, milliseconds(2));
}

TEST(DegradedNode, spreads_its_shards_and_does_not_recover_because_a_second_node_is_slow) {
  Nodes world(3);
  report_syncs(world, 20, {2, 2, 2});
  report_syncs(world, 10, {300, 2, 2});
  EXPECT_EQ(world.shards_led(2), 3U);
  report_syncs(world, 90, {300, 300, 2});
  EXPECT_EQ(world.shards_led(1), 0U);
}

TEST(DegradedNode, gives_way_after_its_second_stall_unless_its_peers_stall_too) {
  for (const int peers_ms : {2, 1'500}) {
    Nodes world(3);
    report_syncs(world, 20, {2, 2, 2});
    for (int stall = 0; stall < 6; ++stall) {
      report_syncs(world, 1, {1'500, peers_ms, peers_ms});
      report_syncs(world, 14, {2, 2, 2});
      EXPECT_EQ(world.shards_led(1), stall > 0 && peers_ms == 2 ? 0U : 2U);
    }
    report_syncs(world, 100, {2, 2, 2});
    EXPECT_EQ(world.shards_led(1), 2U);
  }
}

TEST(DegradedNode, a_thread_without_traffic_follows_the_others_of_its_process) {
  Nodes world(6, {12}, Limits{}, {}, false, 2);
  world.run_for(seconds(20));
  const std::size_t led = world.shards_led(2);
  ASSERT_GT(led, 0U);
  report_syncs(world, 15, {300, 0, 2, 2, 2, 2});
  EXPECT_EQ(world.shards_led(2), 0U);
  report_syncs(world, 90, {2, 0, 2, 2, 2, 2});
  EXPECT_EQ(world.shards_led(2), led);
}

// Lets `slow` run only for a moment in every 300 ms.
void starve(Nodes& world, std::size_t slow, int length_s) {
  for (int i = 0; i < length_s * 10 / 3; ++i) {
    world.stop(slow, true);
    world.run_for(milliseconds(280));
    world.stop(slow, false);
    world.run_for(milliseconds(20));
  }
}

TEST(DegradedNode, gets_no_shards_from_an_older_version) {
  Nodes world(3, {6}, Limits{}, {levels::newest, levels::newest, levels::degraded_nodes - 1});
  world.run_for(seconds(20));
  starve(world, 1, 20);
  const std::size_t elections = world.count_notes(1, NoteKind::ShardLeads);
  starve(world, 1, 30);
  EXPECT_EQ(world.shards_led(1), 0U);
  EXPECT_EQ(world.count_notes(1, NoteKind::ShardLeads), elections);
}

TEST(DegradedNode, still_leads_if_only_it_reaches_both_other_nodes) {
  Nodes world(3);
  world.run_for(seconds(20));
  starve(world, 1, 20);
  ASSERT_EQ(world.shards_led(1), 0U);
  world.cut(2, 3);
  starve(world, 1, 20);
  EXPECT_EQ(world.shards_led(1), 6U);
}

TEST(DegradedNode, is_passed_over_by_a_node_that_stops) {
  Nodes world(3);
  world.run_for(seconds(20));
  starve(world, 1, 20);
  world.input(3, Drain{});
  world.run_for(seconds(1));
  EXPECT_EQ(world.shards_led(2), 6U);
}

}  // namespace
}  // namespace chasqui::testing::degradation_test
