// The coordinator of a verification skips only what a node has found intact in its share.
#include "core/backup/shares.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>

#include "core/backup/test_cluster.h"

namespace chasqui::backup::shares_test {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::Pair;

class Shares : public ::testing::Test {
 protected:
  Shares() {
    cluster.rounds(2);
    cluster.append(0, std::string(32, 'h'));
    cluster.rounds(2);
    std::erase_if(cluster.destination.objects, [](const auto& object) { return object.first.starts_with("checks/"); });
    backup = cluster.inventory().backups.at(0);
    backup.is_verified = false;
  }

  void run(Job job) {
    lane.start(cluster.now, std::move(job));
    while (std::optional<Operation> operation = lane.take_operation()) {
      if (const auto* read = std::get_if<ReadObjects>(&*operation))
        snapshot_reads += std::ranges::count_if(read->reads, is_whole_snapshot);
      lane.resume(cluster.now, *cluster.destination.perform(*operation));
    }
    ASSERT_TRUE(lane.take_outcome().ok());
  }
  static bool is_whole_snapshot(const ReadObjects::Read& object) {
    const auto* snapshot = std::get_if<ReadSnapshot>(&object);
    return snapshot != nullptr && snapshot->checks_rows;
  }
  // Runs the check of a node that has just started, and returns what the coordinator may then skip.
  Verifier::Skipped check(std::uint64_t node, const std::set<ShardId>& led) {
    cluster.settings.node = node;
    ShareCheck share(cluster.settings, lane);
    run(share.run(backup, Layout::Bundles, {ShardId(0), ShardId(1)}, led));
    share.check_invariants();
    return skipped();
  }
  Verifier::Skipped skipped(std::int64_t since_ms = 0) {
    ShareReports reports;
    run(read_share_reports(lane, backup, reports));
    return intact_shares(reports, since_ms);
  }

  TestCluster cluster{1, 2};
  Lane lane;
  Backup backup;
  std::int64_t snapshot_reads = 0;
};

TEST_F(Shares, an_intact_share_is_skipped_until_its_report_is_too_old) {
  const Verifier::Skipped found = check(1, {ShardId(0)});
  EXPECT_THAT(found.snapshots, ElementsAre(ShardId(0)));
  EXPECT_THAT(found.writers, ElementsAre(1));
  EXPECT_THAT(found.file_objects, ElementsAre(Pair(ShardId(0), 1)));
  const Verifier::Skipped later = skipped(cluster.now.wall.ms + 1);
  EXPECT_THAT(later.snapshots, ElementsAre(ShardId(0)));
  EXPECT_THAT(later.file_objects, IsEmpty());
}

TEST_F(Shares, a_damaged_snapshot_and_a_lost_file_are_left_to_the_coordinator) {
  cluster.destination.objects.at(cluster.destination.chunk_of(1, ShardId(1))).is_damaged = true;
  cluster.lose("files/");
  const Verifier::Skipped found = check(1, {ShardId(0), ShardId(1)});
  EXPECT_THAT(found.snapshots, ElementsAre(ShardId(0)));
  EXPECT_FALSE(found.file_objects.contains(ShardId(0)));
}

TEST_F(Shares, a_restart_or_a_new_leader_reads_no_snapshot_again) {
  (void)check(1, {ShardId(0)});
  EXPECT_EQ(snapshot_reads, 1);
  EXPECT_THAT(check(1, {ShardId(1)}).snapshots, ElementsAre(ShardId(0), ShardId(1)));
  (void)check(2, {ShardId(0), ShardId(1)});
  EXPECT_EQ(snapshot_reads, 2);
}

TEST_F(Shares, a_report_about_another_backup_with_the_same_id_is_ignored) {
  (void)check(1, {ShardId(0)});
  ++backup.started_ms;
  EXPECT_THAT(skipped().snapshots, IsEmpty());
  --backup.started_ms;
  run(remove_older_share_reports(lane, backup.id));
  EXPECT_THAT(skipped().snapshots, ElementsAre(ShardId(0)));
  run(remove_older_share_reports(lane, backup.id + 1));
  EXPECT_THAT(skipped().snapshots, IsEmpty());
}

}  // namespace
}  // namespace chasqui::backup::shares_test
