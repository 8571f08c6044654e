#include "core/backup/archiver.h"

#include <gtest/gtest.h>

#include "core/backup/test_cluster.h"

namespace chasqui::backup::archiver_test {
namespace {

using Reason = Holdback::Reason;

TEST(Archiver, a_round_costs_two_writes_and_few_requests_however_many_shards_are_active) {
  TestCluster cluster(3, 64);
  cluster.rounds(3);
  const std::uint64_t writes = cluster.destination.writes;
  const std::uint64_t requests = cluster.destination.requests;
  cluster.rounds(5);
  EXPECT_EQ(cluster.destination.writes - writes, 5U * 3 * 2);
  EXPECT_LE(cluster.destination.requests - requests, 5U * 3 * (2 + 3 + 3) + 5);
  expect_current(cluster);
}

TEST(Archiver, an_idle_cluster_advances_its_point_without_new_objects) {
  TestCluster cluster(3, 3);
  cluster.rounds(3);
  const std::size_t objects = cluster.destination.objects.size();
  cluster.rounds(10, false);
  EXPECT_EQ(cluster.destination.objects.size(), objects);
  expect_current(cluster);
}

TEST(Archiver, a_restart_continues_across_pages_and_folders) {
  TestCluster cluster(1, 2);
  cluster.settings.page_bytes = 30;
  for (int run = 0; run < 3; ++run) {
    cluster.start(1);
    cluster.rounds(12);
  }
  EXPECT_FALSE(cluster.destination.list("archive/1-1-2/1/").empty());
  EXPECT_TRUE(cluster.has_whole_logs());
  expect_current(cluster);
}

TEST(Archiver, nothing_is_written_to_a_bare_mount_point_even_after_a_restart) {
  TestCluster cluster(1, 2);
  cluster.rounds(3);
  testing::MemoryDestination mounted = std::exchange(cluster.destination, {});
  cluster.rounds(2);
  cluster.start(1);
  cluster.rounds(20);
  EXPECT_FALSE(cluster.destination.marker);
  EXPECT_TRUE(absl::IsFailedPrecondition(cluster.report(1).archive_error));
  EXPECT_FALSE(cluster.processes.at(1).archiver->progress().is_working);
  cluster.destination = mounted;
  cluster.rounds(1);
  EXPECT_TRUE(cluster.has_whole_logs());
  expect_current(cluster);
}

TEST(Archiver, only_a_destination_that_is_new_to_the_node_starts_a_history) {
  format::Binding used;
  used.set_destination("/a");
  used.set_history("1-00");
  EXPECT_EQ(bind_destination(used, "/a", true).history(), "1-00");
  EXPECT_EQ(bind_destination(used, "/b", true).history(), "");
  EXPECT_EQ(bind_destination(std::nullopt, "/a", false).history(), "");
  EXPECT_EQ(bind_destination(std::nullopt, "", true).history(), "");

  TestCluster upgraded(1, 1);
  upgraded.processes.at(1).expected_history = bind_destination(std::nullopt, "/a", true).history();
  upgraded.start(1);
  upgraded.rounds(1);
  EXPECT_FALSE(upgraded.destination.marker);
  upgraded.destination.marker = Layout::Segments;
  upgraded.rounds(2);
  expect_current(upgraded);
}

TEST(Archiver, a_node_that_joins_while_the_mount_is_away_starts_no_history) {
  TestCluster cluster(2, 2);
  cluster.processes.at(1).archiver.reset();
  cluster.processes.at(2).is_newcomer = true;
  for (const bool is_changed : {false, true}) {
    cluster.settings.is_destination_changed = is_changed;
    cluster.start(2);
    cluster.rounds(2);
    EXPECT_FALSE(cluster.destination.marker);
    EXPECT_TRUE(cluster.destination.objects.empty());
  }
  cluster.processes.at(1).is_newcomer = true;  // no founder is left, and the destination has changed
  cluster.start(1);
  cluster.rounds(3);
  expect_current(cluster);
}

TEST(Archiver, the_new_layout_begins_only_with_its_feature_level) {
  TestCluster cluster(3, 3);
  cluster.level = levels::archive_bundles - 1;
  cluster.rounds(4);
  EXPECT_EQ(cluster.destination.marker, Layout::Segments);
  EXPECT_TRUE(cluster.destination.list("archive/").empty());
  expect_current(cluster);
  const std::size_t segments = cluster.destination.list("log/").size();
  cluster.level = levels::archive_bundles;
  cluster.rounds(4);
  EXPECT_EQ(cluster.destination.marker, Layout::Bundles);
  EXPECT_EQ(cluster.destination.list("log/").size(), segments);
  EXPECT_TRUE(cluster.has_whole_logs());
  expect_current(cluster);
}

TEST(Archiver, a_lost_bundle_lowers_the_point_until_a_log_has_replaced_it) {
  TestCluster cluster(3, 3);
  cluster.rounds(6);
  cluster.lose("archive/2-1-2/0/4");
  EXPECT_EQ(cluster.point().time_ms, TestCluster::start_ms + 4 * 15'000);
  EXPECT_EQ(reasons(cluster.point().holdbacks), std::set{Reason::MissingObject});
  cluster.rounds(4);
  EXPECT_EQ(cluster.inventory().backups.size(), 1U);
  EXPECT_TRUE(cluster.has_whole_logs());
  expect_current(cluster);
}

TEST(Archiver, no_node_reports_a_point_that_an_older_copy_of_the_destination_lacks) {
  for (const std::uint64_t nodes : {1U, 3U}) {
    TestCluster cluster(nodes, 3);
    cluster.rounds(4);
    const testing::MemoryDestination older = cluster.destination;
    cluster.rounds(10);
    cluster.destination = older;
    for (int round = 0; round < 12; ++round) {
      cluster.rounds(1);
      for (std::uint64_t node = 1; node <= nodes; ++node)
        EXPECT_LE(cluster.report(node).point.time_ms, cluster.point().time_ms) << node << " in round " << round;
    }
    expect_current(cluster);
  }
}

TEST(Archiver, whatever_is_lost_the_point_becomes_current_without_an_operator) {
  for (const char* lost :
       {"archive/", "/0/3", ".index", "head-", "head-1", "rows/", "shards/1/0", "catalog/", "1.complete", "/"}) {
    SCOPED_TRACE(lost);
    TestCluster cluster(2, 2);
    cluster.settings.page_bytes = 100;
    cluster.start(1);
    cluster.start(2);
    cluster.rounds(14);
    cluster.lose(lost);
    cluster.rounds(12);
    expect_current(cluster);
  }
}

TEST(Archiver, a_snapshot_replaces_a_damaged_bundle_whose_index_is_lost_too) {
  TestCluster cluster(1, 2);
  cluster.settings.page_bytes = 100;
  cluster.settings.verify_interval = seconds(200);
  cluster.start(1);
  cluster.rounds(12);
  cluster.destination.objects.at("archive/1-1-2/0/1").is_damaged = true;
  cluster.lose("/0/0.index");
  ASSERT_LT(cluster.point().time_ms, cluster.now.wall.ms);
  cluster.rounds(12);
  EXPECT_EQ(cluster.point().time_ms, cluster.now.wall.ms);
}

TEST(Archiver, a_verification_finds_a_damaged_bundle_and_a_snapshot_replaces_it) {
  TestCluster cluster(1, 2);
  cluster.settings.verify_interval = seconds(200);
  cluster.start(1);
  cluster.rounds(12);
  cluster.destination.objects.at("archive/1-1-2/0/1").is_damaged = true;
  cluster.rounds(4);
  EXPECT_EQ(reasons(cluster.report(1).point.holdbacks), std::set{Reason::DamagedObject});
  EXPECT_EQ(cluster.report(1).point.time_ms, TestCluster::start_ms + 15'000);
  cluster.rounds(4);
  expect_current(cluster);
}

TEST(Archiver, a_backup_whose_marker_is_damaged_later_is_replaced) {
  TestCluster cluster(1, 2);
  cluster.settings.verify_interval = seconds(60);
  cluster.start(1);
  cluster.rounds(3);
  cluster.destination.objects.at("catalog/1.complete").is_damaged = true;
  expect_current(cluster);
  cluster.destination.objects.at("catalog/1.verified").is_damaged = true;
  ASSERT_FALSE(cluster.point().time_ms);
  cluster.rounds(8);
  expect_current(cluster);
}

TEST(Archiver, an_idle_node_notices_an_older_copy_in_which_a_backup_was_made_again) {
  TestCluster cluster(2, 1);
  cluster.settings.snapshot_interval = seconds(150);
  cluster.start(1);
  cluster.rounds(8, false);
  const testing::MemoryDestination copy = cluster.destination;
  cluster.rounds(5, false);
  ASSERT_EQ(cluster.inventory().backups.size(), 2U);
  cluster.destination = copy;
  cluster.rounds(2, false);
  EXPECT_EQ(cluster.report(2).newest_backup_ms, cluster.inventory().backups.back().started_ms);
}

TEST(Archiver, a_lost_attachment_makes_a_verification_due_and_a_new_one_does_not) {
  TestCluster cluster(3, 3);
  cluster.rounds(4);
  const int before = cluster.verifications;
  for (const char* path : {"files/0/7-aa.0", "files/2/9-bb.0"}) {
    ASSERT_TRUE(cluster.destination.put(path, {}).ok());
    cluster.rounds(2);
  }
  EXPECT_EQ(cluster.verifications, before);
  cluster.lose("7-aa");
  cluster.rounds(2);
  EXPECT_EQ(cluster.verifications, before + 1);
  cluster.rounds(4);
  EXPECT_EQ(cluster.verifications, before + 1);
}

TEST(Archiver, many_attachments_are_listed_less_often) {
  const auto requests_with = [](int files) {
    TestCluster cluster(1, 1);
    cluster.rounds(3);
    for (int file = 0; file < files; ++file) cluster.destination.objects["files/0/" + std::to_string(file)];
    cluster.rounds(12);
    return cluster.destination.requests;
  };
  EXPECT_EQ(requests_with(3'000), requests_with(0) - 8);
}

TEST(Archiver, a_long_outage_is_bridged_by_the_logs_up_to_their_limit_and_then_by_a_snapshot) {
  for (const int outage : {18, 22}) {
    TestCluster cluster(1, 2);
    cluster.settings.retained_intervals_max = 20;
    cluster.start(1);
    cluster.rounds(3);
    cluster.is_reachable = false;
    cluster.rounds(outage);
    cluster.is_reachable = true;
    cluster.rounds(1);
    EXPECT_EQ(reasons(cluster.point().holdbacks), outage == 18 ? std::set<Reason>() : std::set{Reason::Gap});
    cluster.rounds(3);
    EXPECT_EQ(cluster.has_whole_logs(), outage == 18);
    expect_current(cluster);
  }
}

TEST(Archiver, followers_fill_what_a_new_leader_lacks) {
  TestCluster cluster(3, 1);
  cluster.rounds(3);
  cluster.append(0);
  cluster.append(0);
  cluster.leaders[0] = 2;
  cluster.processes.at(2).log_first[ShardId(0)] = cluster.logs[0].size() + 1;  // it has installed a snapshot
  cluster.rounds(2);
  EXPECT_TRUE(cluster.has_whole_logs());
  expect_current(cluster);
}

TEST(Archiver, a_node_without_a_destination_is_named_and_its_shards_are_archived_by_followers) {
  TestCluster cluster(3, 3);
  cluster.processes.at(2).archiver.reset();
  cluster.rounds(8);
  cluster.rounds(6, false);
  EXPECT_TRUE(cluster.has_whole_logs());
  const std::vector<Holdback> holdbacks = cluster.report(1).point.holdbacks;
  ASSERT_EQ(reasons(holdbacks), (std::set{Reason::NotArchived, Reason::AbsentNode}));
  EXPECT_EQ(holdbacks.front().node, 2U);
  EXPECT_EQ(holdbacks.back().shard, ShardId(1));
}

TEST(Archiver, the_entries_before_a_snapshot_are_archived_too) {
  TestCluster cluster(1, 2);
  cluster.settings.snapshot_interval = seconds(45);
  cluster.start(1);
  cluster.before_snapshot = [&] { cluster.append_to_all(); };
  cluster.rounds(12);
  EXPECT_GT(cluster.inventory().backups.size(), 2U);
  EXPECT_TRUE(cluster.has_whole_logs());
}

TEST(Archiver, an_entry_waits_for_its_attachment_but_not_for_ever_and_other_shards_do_not) {
  TestCluster cluster(1, 2);
  cluster.rounds(2);
  const std::string hash(32, 'h');
  cluster.processes.at(1).absent_files.insert(hash);
  cluster.append(0, hash);
  cluster.rounds(2);
  EXPECT_EQ(cluster.inventory().shards[0].archived, 3U);
  EXPECT_EQ(cluster.inventory().shards[1].archived, cluster.logs[1].size());
  EXPECT_EQ(cluster.point().time_ms, TestCluster::start_ms + 30'000);
  cluster.rounds(2);
  expect_current(cluster);
}

TEST(Archiver, a_server_that_was_rolled_back_does_not_continue_the_archive) {
  for (const bool has_passed_the_archive : {false, true}) {
    TestCluster cluster(1, 1);
    cluster.rounds(4);
    cluster.logs[0].resize(2);
    for (int entry = 0; has_passed_the_archive && entry < 5; ++entry) cluster.append(0);
    cluster.start(1);
    const std::uint64_t archived = cluster.inventory().shards[0].archived;
    cluster.rounds(6);
    EXPECT_TRUE(absl::IsFailedPrecondition(cluster.report(1).archive_error));
    EXPECT_EQ(cluster.inventory().shards[0].archived, archived);
  }
}

TEST(Archiver, pruning_bounds_the_destination_and_keeps_the_period_restorable) {
  TestCluster cluster(2, 2);
  cluster.level = levels::archive_bundles - 1;
  cluster.settings.snapshot_interval = seconds(75);
  cluster.settings.keep_ms = 100'000;
  cluster.settings.page_bytes = 100;
  for (int run = 0; run < 6; ++run) {
    cluster.start(1);
    cluster.start(2);
    cluster.rounds(8);
    cluster.level = levels::archive_bundles;
  }
  EXPECT_TRUE(cluster.destination.list("log/").empty());
  EXPECT_TRUE(cluster.destination.list("heads/").empty());
  EXPECT_TRUE(cluster.destination.list("archive/1-1-").empty());
  EXPECT_LT(cluster.destination.objects.size(), 75U);
  EXPECT_LE(cluster.inventory().backups.front().started_ms, cluster.now.wall.ms - 100'000);
  EXPECT_TRUE(cluster.inventory().faults.empty());
  EXPECT_TRUE(cluster.has_whole_logs());
}

TEST(Archiver, a_node_that_has_missed_the_end_of_another_nodes_run_sees_no_gap) {
  TestCluster cluster(2, 2);
  cluster.rounds(4);
  std::unique_ptr<Archiver> paused = std::move(cluster.processes[1].archiver);
  cluster.rounds(2);
  cluster.start(2);
  cluster.rounds(2);
  cluster.processes[1].archiver = std::move(paused);
  cluster.processes[1].log_first[ShardId(1)] = cluster.logs[1].size();  // so that it cannot fill a gap itself
  cluster.rounds(1);
  EXPECT_TRUE(std::ranges::none_of(cluster.report(1).point.holdbacks, &Holdback::needs_snapshot));
}

TEST(Archiver, a_new_cell_is_archived_from_its_first_entry_even_if_a_snapshot_comes_first) {
  TestCluster cluster(3, 2);
  cluster.settings.snapshot_interval = cluster.settings.archive_interval;
  for (const std::uint64_t node : {1U, 2U, 3U}) cluster.start(node);
  cluster.rounds(6);
  cluster.add_cell();
  cluster.rounds(2);
  ASSERT_FALSE(cluster.inventory().shards.back().snapshots.back().is_empty);
  cluster.leaders.back() = 3;
  cluster.rounds(2);
  EXPECT_TRUE(cluster.has_whole_logs());
}

TEST(Archiver, a_node_that_has_just_joined_is_not_absent_yet) {
  TestCluster cluster(2, 2);
  cluster.rounds(8);
  cluster.processes[3].is_newcomer = true;
  cluster.rounds(4);
  EXPECT_EQ(reasons(cluster.point().holdbacks), std::set<Reason>());
  cluster.start(1);  // the restart of one node does not extend that time
  cluster.rounds(2);
  EXPECT_EQ(reasons(cluster.point().holdbacks), std::set{Reason::AbsentNode});
}

TEST(Archiver, no_node_is_absent_just_after_the_whole_cluster_has_started) {
  TestCluster cluster(2, 1);
  cluster.rounds(8);
  for (auto& [node, process] : cluster.processes) process.archiver.reset();
  cluster.rounds(20, false);
  cluster.start(1);
  cluster.rounds(1);
  EXPECT_EQ(reasons(cluster.report(1).point.holdbacks), std::set<Reason>());
  cluster.rounds(5);
  EXPECT_EQ(reasons(cluster.report(1).point.holdbacks), std::set{Reason::AbsentNode});
}

}  // namespace
}  // namespace chasqui::backup::archiver_test
