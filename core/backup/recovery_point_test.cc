#include "core/backup/recovery_point.h"

#include <gtest/gtest.h>

#include "proto/log.pb.h"

namespace chasqui::backup::recovery_point_test {
namespace {

constexpr WallTime now{1'000'000};

Extent extent(std::uint64_t first, std::uint64_t last, std::int64_t time_s) {
  Extent made;
  made.first = made.stored_first = first;
  made.last = last;
  made.watermark = {last, time_s * 1'000};
  return made;
}

ShardSnapshot snapshot(std::uint64_t backup, std::int64_t started_s, std::int64_t taken_s, std::uint64_t index) {
  return {backup, started_s * 1'000, taken_s * 1'000, {index, started_s * 1'000}, std::nullopt};
}

Inventory inventory_of(std::vector<ShardInventory> shards) {
  Inventory inventory;
  inventory.backups.push_back(
      {1, 10'000, true, true, wire::Cells(ShardCount{static_cast<std::uint32_t>(shards.size())}), 0});
  inventory.shards = std::move(shards);
  return inventory;
}

TEST(RecoveryPoint, it_is_the_time_of_the_shard_that_is_furthest_behind) {
  const Inventory inventory = inventory_of({{{snapshot(1, 10, 10, 5)}, {extent(6, 9, 90)}, {}},
                                            {{snapshot(1, 10, 10, 5)}, {extent(6, 7, 40), extent(9, 9, 90)}, {}}});
  const RecoveryPoint point = recovery_point(inventory, now);
  EXPECT_EQ(point.time_ms, 40'000);
  ASSERT_EQ(point.holdbacks.size(), 1U);
  EXPECT_EQ(point.holdbacks[0].shard, ShardId(1));
  EXPECT_EQ(point.holdbacks[0].entries, (IndexRange{8, 8}));
}

TEST(RecoveryPoint, its_restore_passes_over_a_faulty_snapshot) {
  Inventory inventory = inventory_of({{{snapshot(1, 10, 10, 5), snapshot(2, 20, 45, 9)}, {extent(6, 9, 40)}, {}}});
  inventory.shards[0].snapshots[0].fault = Fault{"rows/1/0", true};
  EXPECT_EQ(recovery_point(inventory, now).time_ms, 40'000);
  EXPECT_EQ(choose_snapshot(inventory.shards[0], 40'000, UINT64_MAX, now)->backup, 2U);
}

TEST(RecoveryPoint, a_restore_is_exact_if_undated_entries_lead_to_the_next_snapshot) {
  ShardInventory shard{{snapshot(1, 10, 10, 5), snapshot(2, 20, 45, 9)}, {extent(6, 9, 0)}, {}};
  EXPECT_EQ(choose_snapshot(shard, 20'000, UINT64_MAX, now)->backup, 1U);
  shard.extents = {extent(6, 8, 0)};
  EXPECT_EQ(choose_snapshot(shard, 20'000, UINT64_MAX, now)->backup, 2U);
}

TEST(RecoveryPoint, it_never_falls_into_the_gap_of_another_shard) {
  Inventory inventory = inventory_of({{{snapshot(1, 10, 10, 5)}, {extent(6, 9, 95)}, {}},
                                      {{snapshot(1, 10, 10, 5), snapshot(2, 100, 100, 20)}, {extent(6, 7, 50)}, {}}});
  EXPECT_EQ(recovery_point(inventory, now).time_ms, 50'000);
  inventory.shards[0].watermarks.push_back({9, 110'000});
  EXPECT_EQ(recovery_point(inventory, now).time_ms, 100'000);
}

TEST(RecoveryPoint, a_single_backup_is_restorable_to_its_start) {
  const Inventory inventory = inventory_of({{{snapshot(1, 10, 11, 5), snapshot(2, 500, 502, 9)}, {}, {}},
                                            {{snapshot(1, 10, 14, 5), snapshot(2, 500, 507, 9)}, {}, {}}});
  EXPECT_EQ(recovery_point(inventory, now).time_ms, 500'000);
  EXPECT_EQ(choose_snapshot(inventory.shards[1], 500'000, UINT64_MAX, now)->backup, 2U);
  EXPECT_EQ(choose_snapshot(inventory.shards[1], 499'000, UINT64_MAX, now)->backup, 1U);
  EXPECT_EQ(choose_snapshot(inventory.shards[1], 9'000, UINT64_MAX, now), nullptr);
}

TEST(RecoveryPoint, an_exact_restore_is_preferred_to_a_snapshot_that_is_slightly_later) {
  const ShardInventory shard{{snapshot(1, 10, 10, 5), snapshot(2, 100, 105, 9)}, {extent(6, 12, 120)}, {}};
  EXPECT_EQ(choose_snapshot(shard, 102'000, UINT64_MAX, now)->backup, 1U);
  EXPECT_EQ(choose_snapshot(shard, 105'000, UINT64_MAX, now)->backup, 2U);
}

TEST(RecoveryPoint, nothing_is_restorable_while_one_shard_lacks_an_intact_snapshot) {
  Inventory inventory = inventory_of({{{snapshot(1, 10, 10, 5)}, {}, {}}, {{}, {extent(1, 9, 90)}, {}}});
  EXPECT_EQ(recovery_point(inventory, now).time_ms, std::nullopt);
  EXPECT_EQ(recovery_point(inventory, now).holdbacks.at(0).reason, Holdback::Reason::NoSnapshot);
  inventory.shards[1].snapshots.push_back(snapshot(1, 10, 10, 5));
  inventory.shards[1].snapshots[0].fault = Fault{"rows/1/1-a-0", true};
  EXPECT_EQ(recovery_point(inventory, now).time_ms, std::nullopt);
  EXPECT_EQ(recovery_point(inventory, now).holdbacks.at(0).detail, "rows/1/1-a-0");
}

TEST(RecoveryPoint, a_followers_snapshot_of_an_idle_shard_waits_for_a_leader_and_not_for_another_snapshot) {
  Inventory inventory = inventory_of({{{snapshot(1, 10, 0, 1)}, {}, {}}});
  inventory.shards[0].snapshots[0].watermark.time_ms = 0;
  EXPECT_EQ(recovery_point(inventory, now).time_ms, std::nullopt);
  EXPECT_EQ(recovery_point(inventory, now).holdbacks.at(0).reason, Holdback::Reason::NotArchived);
  EXPECT_EQ(recovery_point(inventory, {9'000}).holdbacks.at(0).reason, Holdback::Reason::NoSnapshot);  // clock set back
  inventory.shards[0].watermarks.push_back({1, 50'000});
  EXPECT_EQ(recovery_point(inventory, now).time_ms, 50'000);
}

TEST(RecoveryPoint, a_clock_that_was_ahead_does_not_outrank_later_rounds) {
  const ShardInventory shard{{snapshot(1, 10, 10, 5)}, {extent(6, 7, 90'000), extent(8, 8, 60)}, {{8, 90'000'000}}};
  EXPECT_EQ(recovery_point(inventory_of({shard}), now).time_ms, 60'000);
}

TEST(RestoreCut, a_wrongly_dated_entry_does_not_end_the_restore) {
  const auto cut_at = [](std::int64_t time_ms, const ShardInventory& shard) {
    RestoreCut cut(shard, time_ms);
    RaftIndex index;
    for (const std::int64_t date_ms : {10'000, 90'000'000, 20'000, 30'000, 90'000'000}) {
      log::Entry entry;
      entry.set_log_time_ms(date_ms);
      format::Segment::Entry archived;
      archived.set_command(entry.SerializeAsString());
      cut.add(index = index.next(), archived);
    }
    return cut.last().value();
  };
  EXPECT_EQ(cut_at(15'000, {}), 1U);
  EXPECT_EQ(cut_at(25'000, {}), 3U);
  EXPECT_EQ(cut_at(50'000, {}), 4U);
  EXPECT_EQ(cut_at(50'000, {{}, {extent(1, 5, 40)}, {}}), 5U);  // it had been archived by then
}

TEST(Pruning, the_whole_period_stays_restorable) {
  const std::vector<Backup> backups{{1, 100, true, true, {}}, {2, 200, true, true, {}}, {3, 300, true, true, {}}};
  EXPECT_EQ(oldest_needed(backups, 350, 100), 2U);
  EXPECT_EQ(oldest_needed(backups, 350, 300), 0U);
}

TEST(Pruning, no_clock_removes_the_newest_verified_backup) {
  const std::vector<Backup> backups{
      {1, 900, true, true, {}}, {2, 200, true, true, {}}, {3, 300, true, false, {}}, {4, 5, false, false, {}}};
  for (const std::int64_t now_ms : {0, 250, 1'000, 2'000'000'000}) EXPECT_LE(oldest_needed(backups, now_ms, 0), 2U);
}

}  // namespace
}  // namespace chasqui::backup::recovery_point_test
