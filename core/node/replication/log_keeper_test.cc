// Replicas that catch up from the log on disk, and the limits of that log.
#include <gtest/gtest.h>

#include "core/testing/short_logs_town.h"

namespace chasqui::log_keeper_test {
namespace {

using testing::Client;

Limits retained_logs() {
  Limits limits = testing::short_logs();
  limits.log_retention_ms = Limits().log_retention_ms;
  return limits;
}

struct Town : testing::ShortLogsTown {
  explicit Town(const Limits& given = retained_logs()) : ShortLogsTown{given} {
    world.run_for(seconds(12));  // until the feature level has risen
    world.on_output = [this](const Output& output) {
      if (const auto* trim = std::get_if<LogsTrimmed>(&output)) trimmed.push_back(*trim);
      if (std::holds_alternative<CompactLog>(output)) ++compactions;
    };
  }
  std::uint64_t retained(std::size_t node) { return world.node(node).watch(world.now()).retained_log_bytes; }
  void purge() {
    for (const std::size_t node : {1U, 2U, 3U}) {
      if (world.runs(node)) world.input(node, TrimLogs{});
    }
    world.run_for(seconds(2));
  }
  void bring_back_3() {
    world.restart(3);
    world.run_for(seconds(12));
    EXPECT_EQ(rows(3), rows(1));
  }

  std::vector<LogsTrimmed> trimmed;
  std::size_t compactions = 0;
};

TEST(RetainedLog, an_absent_replica_gets_what_it_missed_and_then_the_log_is_released) {
  Town town;
  town.leave_behind(town.world.connect(1, town.ana));
  EXPECT_GT(town.retained(1), 0U);
  EXPECT_GT(town.retained(2), 0U);
  town.world.run_for(seconds(5));
  town.bring_back_3();
  EXPECT_EQ(town.taken(), 0U);
  EXPECT_EQ(town.retained(1) + town.retained(2), 0U);
  EXPECT_EQ(town.compactions, 2U);
}

TEST(RetainedLog, lasts_through_purges_restarts_and_elections) {
  Town town;
  town.purge();  // so that even the last entry which node 3 has is gone elsewhere
  town.leave_behind(town.world.connect(1, town.ana));
  for (const std::size_t node : {1U, 2U, 1U}) {
    town.purge();
    town.world.kill(node);
    town.world.restart(node);
    town.world.run_for(seconds(7));
  }
  town.world.kill(town.world.leader_of(town.shard));
  town.world.restart(3);
  town.world.run_for(seconds(5));
  EXPECT_NE(town.world.leader_of(town.shard), 0U);
  EXPECT_EQ(town.taken(), 0U);
}

TEST(RetainedLog, a_former_leader_with_uncommitted_entries_catches_up_too) {
  Town town;
  const std::size_t former = town.world.leader_of(town.shard);
  const std::size_t other = former % 3 + 1;
  const Client lost = town.world.connect(former, town.beto);
  const Client client = town.world.connect(other, town.ana);
  town.world.is_dropped = [former](std::size_t from, std::size_t, const std::string&) { return from == former; };
  for (const std::uint64_t number : {1U, 2U}) {
    town.world.send_frame(lost, testing::send(number, town.both));
    town.world.run_for(milliseconds(20));
  }
  town.world.kill(former);
  town.world.is_dropped = nullptr;
  town.world.run_for(seconds(3));
  town.chat(client, 20);
  town.purge();
  town.chat(client, 5);
  town.purge();
  town.world.restart(former);
  town.world.run_for(seconds(8));
  EXPECT_EQ(town.rows(former), town.rows(other));
  EXPECT_EQ(town.world.count_notes(former, NoteKind::SnapshotTaken), 0U);
}

TEST(RetainedLog, a_lost_batch_is_sent_again) {
  Town town;
  town.leave_behind(town.world.connect(1, town.ana));
  int batches = 0;
  town.world.is_dropped = [&batches](std::size_t, std::size_t to, const std::string& frame) {
    return to == 3 && frame.size() > 600 && ++batches % 3 == 0;
  };
  town.world.restart(3);
  town.world.run_for(seconds(30));
  EXPECT_GT(batches, 3);
  EXPECT_EQ(town.rows(3), town.rows(1));
  EXPECT_EQ(town.taken(), 0U);
}

TEST(RetainedLog, a_follower_that_responds_needs_no_copy_even_if_nothing_is_retained_for_absent_ones) {
  Town town(testing::short_logs());
  const std::size_t leader = town.world.leader_of(town.shard);
  const std::size_t slow = leader % 3 + 1;
  const Client client = town.world.connect(leader, town.ana);
  town.chat(client, 1);
  town.world.is_dropped = [slow](std::size_t, std::size_t to, const std::string&) { return to == slow; };
  town.chat(client, 8);
  town.world.flush(leader);
  town.world.run_for(milliseconds(100));
  town.world.is_dropped = nullptr;
  town.world.run_for(seconds(12));
  EXPECT_EQ(town.rows(slow), town.rows(leader));
  EXPECT_EQ(town.world.count_notes(slow, NoteKind::SnapshotTaken), 0U);
  EXPECT_EQ(town.retained(leader), 0U);
}

TEST(RetainedLog, a_purge_retains_nothing_while_all_replicas_are_there) {
  Town town;
  town.chat(town.world.connect(1, town.ana), 10);
  town.purge();
  ASSERT_EQ(town.trimmed.size(), 3U);
  for (const LogsTrimmed& trim : town.trimmed) EXPECT_TRUE(trim.is_complete && !trim.has_retained);
}

TEST(RetainedLog, what_a_purge_had_to_keep_leaves_the_disk_after_a_day_even_across_a_restart) {
  Town town;
  town.leave_behind(town.world.connect(1, town.ana));
  town.purge();
  ASSERT_EQ(town.trimmed.size(), 2U);
  EXPECT_TRUE(town.trimmed[0].is_complete && town.trimmed[0].has_retained);
  const RaftIndex first = town.world.log_of(2, town.shard).first_index;
  const auto pass_hours = [&town](std::int64_t hours) {
    town.world.set_wall_clock({town.world.now().wall.ms + hours * 3'600'000});
    town.world.run_for(seconds(12));
  };
  pass_hours(23);
  town.world.kill(2);
  town.world.restart(2);
  town.world.run_for(seconds(7));
  EXPECT_EQ(town.world.log_of(2, town.shard).first_index, first);
  pass_hours(2);
  EXPECT_EQ(town.retained(1) + town.retained(2), 0U);
  EXPECT_GT(town.world.log_of(2, town.shard).first_index.value(), first.value() + 30);
  EXPECT_EQ(town.compactions, 2U);
  town.bring_back_3();
  EXPECT_GT(town.taken(), 0U);
}

TEST(RetainedLog, is_given_up_above_its_budget_and_does_not_grow_again) {
  Town town;
  town.world.set_disk_bytes(20'000);
  for (const std::size_t node : {1U, 2U}) {
    town.world.kill(node);
    town.world.restart(node);
    town.world.run_for(seconds(3));
  }
  const Client client = town.world.connect(1, town.ana);
  town.leave_behind(client);
  town.world.run_for(seconds(6));
  EXPECT_LE(town.retained(1), 2'000U);
  EXPECT_LE(town.retained(2), 2'000U);
  const std::size_t warnings = town.world.count_notes(1, NoteKind::LogOverBudget);
  EXPECT_GT(warnings, 0U);
  town.chat(client, 30);
  town.world.flush(1);
  town.world.run_for(milliseconds(100));
  EXPECT_LE(town.retained(1), 2'000U);
  town.bring_back_3();
  EXPECT_GT(town.taken(), 0U);
}

TEST(RetainedLog, gives_way_when_the_disk_fills) {
  Town town;
  town.leave_behind(town.world.connect(1, town.ana));
  town.world.input(1, Pressure{Pressure::Disk::NoUploads});
  town.world.run_for(seconds(6));
  EXPECT_EQ(town.retained(1), 0U);
}

TEST(RetainedLog, is_not_kept_for_an_absent_replica_while_a_rollback_is_possible) {
  testing::Nodes world(3, {2}, retained_logs(), {levels::newest, levels::newest, levels::identities});
  const testing::Login ana = world.provision("ana", 1);
  world.run_for(seconds(12));
  world.kill(3);
  world.run_for(seconds(3));
  const Client client = world.connect(1, ana);
  for (std::uint64_t number = 1; number <= 20; ++number) {
    world.send_frame(client, testing::send(number, ConversationId::direct(ana.user, ana.user)));
    world.run_for(milliseconds(40));
  }
  ASSERT_EQ(world.received(client, client::ServerFrame::kAccepted).size(), 20U);
  world.flush(1);
  world.run_for(milliseconds(100));
  EXPECT_EQ(world.node(1).watch(world.now()).retained_log_bytes, 0U);
}

Limits slow_copies() {
  Limits limits = testing::short_logs();
  limits.stream_bytes_per_s = 1'500;
  limits.log_tails_bytes_max = 1'000;
  return limits;
}

TEST(ShardCopy, outlasts_the_log_in_memory_and_reports_its_progress) {
  Town town(slow_copies());
  const Client client = town.world.connect(1, town.ana);
  town.leave_behind(client);
  town.world.restart(3);
  std::vector<std::uint32_t> percents;
  for (int round = 0; round < 40; ++round) {
    town.chat(client, 5);
    town.world.run_for(milliseconds(300));
    for (const std::size_t node : {1U, 2U}) town.world.flush(node);
    for (const ShardCopy& copy : town.world.node(3).watch(town.world.now()).copies) {
      EXPECT_EQ(copy.restarts, 0U);
      if (copy.shard == town.shard && copy.percent) percents.push_back(*copy.percent);
    }
  }
  ASSERT_GT(percents.size(), 3U);
  EXPECT_TRUE(std::ranges::is_sorted(percents)) << ::testing::PrintToString(percents);
  EXPECT_GT(percents.back(), percents.front());
  EXPECT_LE(town.taken(), 2U);  // one for each shard
  EXPECT_EQ(town.world.node(3).watch(town.world.now()).replicas_behind, 0U);
}

std::uint64_t applied_at_3(const Town& town) {
  state::Shard numbers;
  EXPECT_TRUE(numbers.ParseFromString(town.world.store_of(3).get(keys::numbers(town.shard)).value_or("")));
  return numbers.applied_index();
}

// Node 3 copies the leader's state, but gets none of its log, and begins a trim. The next leader has just restarted
// from an older state, which node 3 copies too. Returns the index of the first copy.
std::uint64_t copy_an_older_state_during_a_trim(Town& town) {
  const Client client = town.world.connect(1, town.ana);
  town.leave_behind(client);
  const std::size_t first = town.world.leader_of(town.shard);
  const std::size_t second = 3 - first;
  town.chat(client, 10);
  town.world.flush(second);
  town.chat(client, 10);
  town.world.is_dropped = [&town](std::size_t, std::size_t to, const std::string&) {
    return to == 3 && town.world.store_of(3).get(keys::ingested(town.shard)).has_value();
  };
  town.world.restart(3);
  town.world.run_for(seconds(3));
  const std::uint64_t newer = applied_at_3(town);
  town.world.input(3, TrimLogs{});
  town.world.run_for(milliseconds(200));
  town.world.kill(first);
  town.world.kill(second);
  town.world.restart(second);
  town.world.is_dropped = nullptr;
  for (int step = 0; step < 10'000 && applied_at_3(town) == newer; ++step) town.world.run_for(milliseconds(1));
  EXPECT_LT(applied_at_3(town), newer);
  return newer;
}

void expect_that_3_restarts_with_all_rows(Town& town) {
  town.world.kill(3);
  town.world.restart(3);
  town.world.run_for(seconds(12));
  EXPECT_EQ(town.world.count_notes(3, NoteKind::ReplicaStopped), 0U);
  EXPECT_TRUE(town.rows(3) == town.rows(town.world.runs(1) ? 1 : 2));
}

TEST(ShardCopy, of_an_older_state_makes_a_trim_wait_for_another_flush) {
  Town town(testing::short_logs());
  const std::uint64_t newer = copy_an_older_state_during_a_trim(town);
  town.world.run_for(seconds(15));
  ASSERT_EQ(town.trimmed.size(), 1U);
  EXPECT_TRUE(town.trimmed[0].is_complete);
  EXPECT_GE(town.world.log_of(3, town.shard).snapshot.index.value(), newer);
  expect_that_3_restarts_with_all_rows(town);
}

TEST(ShardCopy, of_an_older_state_ignores_a_late_flush_of_the_newer_one) {
  Town town(testing::short_logs());
  const std::uint64_t newer = copy_an_older_state_during_a_trim(town);
  for (int step = 0; step < 1'000 && applied_at_3(town) < newer; ++step) town.world.run_for(milliseconds(1));
  ASSERT_GE(applied_at_3(town), newer);
  town.world.input(3, StoreFlushed{{{town.shard, RaftIndex(newer)}}});
  town.world.run_for(milliseconds(300));
  expect_that_3_restarts_with_all_rows(town);
}

TEST(ShardCopy, that_starts_over_says_so) {
  Town town(slow_copies());
  const std::size_t source = town.begin_to_catch_up();
  town.world.kill(source);
  town.world.restart(source);
  std::uint64_t restarts = 0;
  for (int round = 0; round < 100; ++round) {
    town.world.run_for(milliseconds(100));
    for (const ShardCopy& copy : town.world.node(3).watch(town.world.now()).copies)
      restarts = std::max(restarts, copy.restarts);
  }
  EXPECT_GE(restarts, 1U);
}

}  // namespace
}  // namespace chasqui::log_keeper_test
