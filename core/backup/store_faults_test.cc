// The archiver with a destination that limits versions, and with an object store that fails.
#include <gtest/gtest.h>

#include "core/backup/test_cluster.h"

namespace chasqui::backup::store_faults_test {
namespace {

using Reason = Holdback::Reason;

TEST(Archiver, no_object_is_rewritten_without_bound_and_old_heads_are_pruned) {
  for (const bool appends : {false, true}) {
    TestCluster cluster(2, 2);
    cluster.settings.head_writes_max = 5;
    cluster.settings.snapshot_interval = seconds(150);
    cluster.settings.keep_ms = 100'000;
    cluster.start(1);
    cluster.start(2);
    cluster.rounds(3);
    for (int round = 0; round < 80; ++round) {
      cluster.rounds(1, appends);
      expect_current(cluster);
    }
    for (const auto& [path, count] : cluster.destination.versions) EXPECT_LE(count, 5U) << path;
    EXPECT_LE(cluster.destination.list("catalog/head-").size(), 14U);
    EXPECT_EQ(cluster.inventory().shards[0].archived, cluster.logs[0].size());
    EXPECT_TRUE(cluster.has_whole_logs());
  }
}

TEST(Archiver, a_refused_head_delays_the_backup_only_briefly) {
  TestCluster cluster(2, 2);
  cluster.destination.head_versions_max = 6;
  cluster.rounds(3);
  for (int round = 0; round < 40; ++round) {
    cluster.rounds(1);
    EXPECT_GE(cluster.report(2).point.time_ms, cluster.now.wall.ms - 30'000);
  }
  EXPECT_GT(cluster.report(2).failures, 0U);
  EXPECT_EQ(cluster.inventory().backups.size(), 1U);
  EXPECT_TRUE(cluster.has_whole_logs());
}

TEST(Archiver, text_is_archived_while_the_bucket_is_down_and_the_point_waits_for_the_file) {
  for (const int outage : {12, 50}) {  // the longer one outlasts the logs
    TestCluster cluster(2, 2);
    cluster.settings.retained_intervals_max = 20;
    cluster.settings.page_bytes = 30;
    cluster.start(2);
    cluster.rounds(3);
    const std::int64_t before_ms = cluster.now.wall.ms;
    cluster.append(0, std::string(32, 'h'));
    for (int round = 0; round < outage; ++round) {
      cluster.bucket_state = round % 2 == 0 ? FileState::Unreadable : FileState::Pending;
      if (round == 4) cluster.start(1);
      if (round == 8) cluster.leaders[0] = 2;
      cluster.rounds(1);
      EXPECT_TRUE(cluster.has_whole_logs(true)) << round;
      EXPECT_EQ(cluster.point().time_ms, before_ms);
      const std::set<Reason> reported = reasons(cluster.report(2).holdbacks(cluster.now.mono));
      EXPECT_TRUE(reported.contains(Reason::UnreadableAttachment) || reported.contains(Reason::Gap)) << round;
      EXPECT_FALSE(reported.contains(Reason::Destination));
    }
    EXPECT_EQ(cluster.point().holdbacks.front().detail, "the bucket is down");
    cluster.bucket_state.reset();
    cluster.rounds(3);
    EXPECT_EQ(cluster.has_whole_logs(), outage == 12);
    expect_current(cluster);
  }
}

TEST(Archiver, waiting_entries_are_stored_once_and_again_if_they_are_lost) {
  TestCluster cluster(1, 1);
  cluster.rounds(3);
  cluster.bucket_state = FileState::Unreadable;
  cluster.append(0, std::string(32, 'h'));
  cluster.rounds(2);
  cluster.rounds(5, false);
  ASSERT_EQ(cluster.inventory().shards[0].early_extents.size(), 2U);
  cluster.lose(cluster.inventory().shards[0].early_extents.front().path);
  EXPECT_FALSE(cluster.has_whole_logs(true));
  cluster.rounds(4, false);
  EXPECT_TRUE(cluster.has_whole_logs(true));
}

}  // namespace
}  // namespace chasqui::backup::store_faults_test
