// Damaged replicas are found, are never copied, and are replaced only if that is safe.
#include <gtest/gtest.h>

#include "core/shard/state_verifier.h"
#include "core/testing/club.h"
#include "core/testing/short_logs_town.h"

namespace chasqui::integrity_test {
namespace {

using Kind = VerificationStatus::Problem::Kind;

// Three nodes and a conversation with five messages. The shards have no checksums until wait_for_checksums().
struct Integrity : ::testing::Test, testing::ShortLogsTown {
  Integrity() { chat(phone, 5); }

  void wait_for_checksums() {
    world.run_for(seconds(12));
    ASSERT_EQ(scan(rows(1)).numbers().checksums_generation(), 1U);
  }
  [[nodiscard]] peer::ReplicaScan scan(const testing::MemStore::Rows& all) const {
    shard::StateVerifier verifier;
    for (const auto& [key, value] : all) {
      if (keys::shard_of(key) == shard) verifier.add(key, value);
    }
    return verifier.finish();
  }
  void lose_message(std::size_t node) {
    WriteBatch batch;
    batch.remove(third);
    world.store(node).write(batch);
    world.flush(node);
  }
  std::vector<VerificationStatus::Problem> verify() {
    world.input(1, VerifyCall{});
    world.run_for(milliseconds(500));
    const VerificationStatus status = world.node(1).verification();
    EXPECT_EQ(status.shards_done + status.disks_done, 2U + 3U);
    return status.problems;
  }
  [[nodiscard]] std::size_t notes(NoteKind kind) const {
    return world.count_notes(1, kind) + world.count_notes(2, kind) + world.count_notes(3, kind);
  }
  void request_repair_for(int duration_s) {
    for (int i = 0; i < duration_s; ++i) {
      world.input(1, RepairRequested{{NodeId(3), world.store_id(3)}});
      world.run_for(seconds(1));
    }
  }

  testing::Client phone = world.connect(1, ana);
  std::string third = keys::event(shard, both, Seq(3));
};

TEST_F(Integrity, with_checksums_any_missing_or_changed_row_is_noticed) {
  wait_for_checksums();
  chat(phone, 2);
  EXPECT_TRUE(verify().empty());
  for (const auto& [key, value] : rows(1)) {
    if (keys::shard_of(key) != shard || key == keys::numbers(shard)) continue;
    auto changed = rows(1);
    changed[key] += 'x';
    EXPECT_FALSE(shard::is_complete_copy(scan(changed)));
    changed.erase(key);
    EXPECT_FALSE(shard::is_complete_copy(scan(changed)));
  }
}

TEST_F(Integrity, without_checksums_the_header_shows_missing_and_changed_messages) {
  world.run_for(milliseconds(300));  // all replicas learn that the last message is committed
  ASSERT_EQ(scan(rows(1)).numbers().checksums_generation(), 0U);
  EXPECT_TRUE(shard::is_complete_copy(scan(rows(1))));
  for (const std::string& key :
       {keys::event(shard, both, Seq(1)), third, keys::event(shard, both, Seq(5)), keys::header(shard, both)}) {
    auto changed = rows(1);
    changed.erase(key);
    EXPECT_FALSE(shard::is_complete_copy(scan(changed)));
  }
  auto changed = rows(1);
  changed[third][changed[third].find("hola")] = 'c';
  EXPECT_FALSE(shard::is_complete_copy(scan(changed)));
}

TEST_F(Integrity, a_copy_that_skips_a_row_is_rejected_and_taken_from_another_replica) {
  leave_behind(phone);
  const std::size_t source = world.leader_of(shard);
  world.on_stream_read = [&](std::size_t node, StreamRowsRead& read) {
    if (node == source) std::erase_if(read.result.rows, [&](const Row& row) { return row.key == third; });
  };
  world.restart(3);
  world.run_for(seconds(5));
  EXPECT_GT(world.count_notes(3, NoteKind::CopyRejected), 0U);
  EXPECT_EQ(world.count_notes(source, NoteKind::ReplicaDamaged), 1U) << "the scrub does not wait for node 3";
  world.run_for(seconds(25));
  EXPECT_TRUE(shard::is_complete_copy(scan(rows(3))));
  EXPECT_TRUE(rows(3).contains(keys::event(shard, both, Seq(sent))));
}

TEST_F(Integrity, a_history_page_that_skips_a_message_is_not_served) {
  std::size_t expected = 0;
  for (const bool newest : {false, true}) {
    for (const std::uint64_t skipped : {1U, 3U, 5U}) {
      world.on_read = [&](std::size_t, ReadDone& done) {
        for (RangeResult& result : done.results) {
          std::erase_if(result.rows, [&](const Row& row) { return row.key == keys::event(shard, both, Seq(skipped)); });
        }
      };
      world.send_frame(phone, testing::history_frame(++expected, both, 0, 0, newest));
      world.run_for(milliseconds(50));
      EXPECT_EQ(notes(NoteKind::ScanIncomplete), expected);
    }
  }
  EXPECT_TRUE(world.received(phone, client::ServerFrame::kHistory).empty());
}

TEST_F(Integrity, a_damaged_replica_is_rebuilt_and_its_old_store_released_only_afterwards) {
  wait_for_checksums();
  lose_message(3);
  const auto problems = verify();
  ASSERT_EQ(problems.size(), 1U);
  EXPECT_TRUE(problems[0].kind == Kind::DamagedReplica && problems[0].node == NodeId(3));
  world.run_for(seconds(6));
  ASSERT_EQ(world.count_notes(3, NoteKind::StoreRetired), 1U);

  world.quarantine_store(3);
  world.restart(3);
  world.kill(2);
  request_repair_for(12);
  EXPECT_GT(notes(NoteKind::RepairBlocked), 0U);
  EXPECT_EQ(notes(NoteKind::RepairStarted) + notes(NoteKind::RepairFinished), 0U);
  world.restart(2);
  request_repair_for(15);
  EXPECT_EQ(world.count_notes(3, NoteKind::RepairFinished), 1U);
  EXPECT_TRUE(rows(3).contains(third));
  EXPECT_TRUE(verify().empty());
}

TEST_F(Integrity, a_majority_that_has_lost_a_message_does_not_outvote_the_replica_that_has_it) {
  lose_message(2);
  lose_message(3);
  world.run_for(seconds(18));
  EXPECT_EQ(world.count_notes(1, NoteKind::ReplicaDamaged), 0U);
  EXPECT_EQ(notes(NoteKind::ReplicaDamaged), 2U);
  EXPECT_GT(notes(NoteKind::RepairBlocked), 0U);
  EXPECT_EQ(notes(NoteKind::StoreRetired), 0U);
  EXPECT_EQ(world.leader_of(shard), 1U);
}

TEST_F(Integrity, a_majority_that_has_lost_a_message_waits_for_the_absent_replica) {
  lose_message(1);
  lose_message(2);
  world.kill(3);
  world.run_for(seconds(18));
  EXPECT_EQ(scan(rows(1)).numbers().checksums_generation(), 0U);
  world.restart(3);
  world.run_for(seconds(45));
  EXPECT_EQ(world.count_notes(3, NoteKind::ReplicaDamaged), 0U);
  EXPECT_EQ(notes(NoteKind::ReplicaDamaged), 2U);
}

TEST(ReplayedVerdict, counts_only_if_the_disk_still_returns_wrong_rows) {
  for (const bool is_mended : {false, true}) {
    testing::Nodes world(1, {1});
    world.run_for(seconds(15));
    world.provision("ana");
    world.run_for(seconds(2));
    world.flush(1);
    world.on_stream_read = [](std::size_t, StreamRowsRead& read) { read.is_unreadable = true; };
    world.input(1, VerifyCall{});
    world.run_for(seconds(2));
    ASSERT_EQ(world.count_notes(1, NoteKind::ReplicaDamaged), 1U);

    world.kill(1);
    if (is_mended) world.on_stream_read = nullptr;
    world.restart(1);
    world.run_for(seconds(2));
    EXPECT_EQ(world.node(1).watch(world.now()).is_store_damaged, !is_mended);
  }
}

TEST_F(Integrity, a_replica_with_a_stray_row_does_not_outvote_the_intact_ones) {
  WriteBatch batch;
  batch.put(keys::event(shard, both, Seq(99)), std::string(rows(3).at(third)));
  world.store(3).write(batch);
  world.run_for(seconds(15));
  EXPECT_EQ(world.count_notes(3, NoteKind::ReplicaDamaged), 1U);
  EXPECT_EQ(notes(NoteKind::ReplicaDamaged), 1U);
}

TEST_F(Integrity, a_gap_on_all_replicas_is_reported_and_stops_neither_messages_nor_copies) {
  for (const std::size_t node : {1U, 2U, 3U}) lose_message(node);
  wait_for_checksums();
  const auto problems = verify();
  ASSERT_EQ(problems.size(), 1U);
  EXPECT_TRUE(problems[0].kind == Kind::SharedGap && problems[0].count == 1);
  leave_behind(phone);
  world.restart(3);
  world.run_for(seconds(5));
  EXPECT_EQ(accepted(phone), sent);
  EXPECT_TRUE(rows(3).contains(keys::event(shard, both, Seq(sent))));
  EXPECT_EQ(notes(NoteKind::ReplicaDamaged) + notes(NoteKind::CopyRejected), 0U);
}

TEST_F(Integrity, a_gap_that_only_the_scans_show_is_not_recorded_in_the_checksums) {
  world.on_stream_read = [&](std::size_t, StreamRowsRead& read) {
    std::erase_if(read.result.rows, [&](const Row& row) { return row.key == third; });
  };
  world.run_for(seconds(15));
  EXPECT_EQ(notes(NoteKind::ReplicaDamaged), 3U);
  EXPECT_EQ(scan(rows(1)).numbers().checksums_generation(), 0U);
}

TEST_F(Integrity, trimmed_logs_hold_no_message_and_the_cluster_restarts_from_them) {
  for (const std::size_t node : {1U, 2U, 3U}) world.input(node, TrimLogs{});
  world.run_for(seconds(1));
  for (const std::size_t node : {1U, 2U, 3U}) world.input(node, TrimLogs{});
  world.run_for(seconds(1));
  for (const std::size_t node : {1U, 2U, 3U}) {
    for (const LogEntry& entry : world.log_of(node, shard).entries) {
      EXPECT_TRUE(entry.payload == nullptr || entry.payload->find("hola") == std::string::npos);
    }
    world.kill(node);
    world.restart(node);
  }
  ASSERT_TRUE(world.run_until_ready());
  const testing::Client again = world.connect(1, ana, {}, 2);
  chat(again, 1);
  EXPECT_EQ(accepted(again), 1U);
}

TEST_F(Integrity, log_time_that_wrong_clocks_have_advanced_returns_when_they_are_corrected) {
  const auto skew_after_setting_clocks = [&](std::int64_t ahead_ms) {
    for (const std::size_t node : {1U, 2U, 3U}) world.clock_ahead_ms[node] = ahead_ms;
    world.run_for(seconds(7));
    chat(phone, 1);
    return world.received(phone, client::ServerFrame::kAccepted).back().accepted().time_ms() - world.now().wall.ms;
  };
  EXPECT_GT(skew_after_setting_clocks(31'000'000'000), 30'000'000'000);
  EXPECT_LT(std::abs(skew_after_setting_clocks(0)), 1'000);
}

}  // namespace
}  // namespace chasqui::integrity_test
