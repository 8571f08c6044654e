#include <gtest/gtest.h>

#include "core/backup/test_cluster.h"

namespace chasqui::backup::ownership_test {
namespace {

// Runs a round of `other` on the destination of `owner`, and returns the number of its writes.
std::uint64_t intrude(TestCluster& owner, TestCluster& other) {
  other.destination = owner.destination;
  other.now = owner.now;
  other.rounds(1, false);
  return other.destination.writes - owner.destination.writes;
}

TEST(Ownership, another_cluster_writes_nothing_even_if_the_claim_is_lost) {
  TestCluster production(3, 3);
  production.rounds(3);
  TestCluster test(3, 3);
  test.identity.set_id(std::string(identity::id_bytes, 'b'));
  test.logs = production.logs;
  EXPECT_EQ(intrude(production, test), 0U);
  production.lose(claim_path);
  production.destination.marker.reset();
  EXPECT_EQ(intrude(production, test), 0U);
  EXPECT_TRUE(absl::IsFailedPrecondition(test.report(1).archive_error));
}

TEST(Ownership, empty_nodes_serve_without_the_others_only_if_the_destination_has_no_backup_of_their_name) {
  TestCluster production(3, 3);
  production.rounds(3);
  EXPECT_EQ(production.report(1).other_backups, OtherBackups::None);

  TestCluster emptied(3, 3);
  emptied.identity.Clear();
  EXPECT_TRUE(must_await_all_nodes(emptied.identity, emptied.report(1).other_backups));
  EXPECT_EQ(intrude(production, emptied), 0U);
  EXPECT_EQ(emptied.report(1).other_backups, OtherBackups::OfThisName);
  EXPECT_TRUE(must_await_all_nodes(emptied.identity, OtherBackups::OfThisName));
  EXPECT_FALSE(must_await_all_nodes(production.identity, OtherBackups::OfThisName));

  TestCluster unrelated(1, 1);
  unrelated.identity.Clear();
  unrelated.identity.add_stores()->set_id(std::string(identity::id_bytes, 's'));
  unrelated.destination.other_histories = {history_name(HistoryEpoch(1), "another name")};
  unrelated.rounds(2, false);
  EXPECT_EQ(unrelated.report(1).other_backups, OtherBackups::OfAnotherName);
  EXPECT_FALSE(must_await_all_nodes(unrelated.identity, OtherBackups::OfAnotherName));
}

TEST(Ownership, a_new_node_recognizes_its_history_without_the_claim) {
  TestCluster cluster(1, 1);
  cluster.rounds(3);
  cluster.lose(claim_path);
  cluster.start(2);
  cluster.rounds(1);
  EXPECT_TRUE(cluster.report(2).archive_error.ok());
  EXPECT_TRUE(cluster.destination.objects.contains(claim_path));
}

TEST(Ownership, an_older_copy_writes_nothing) {
  TestCluster original(1, 2);
  original.rounds(3);
  TestCluster copy(1, 2);
  EXPECT_EQ(intrude(original, copy), 0U);
  EXPECT_TRUE(absl::IsFailedPrecondition(copy.report(1).archive_error));
}

TEST(Ownership, an_exact_copy_writes_nothing_beside_its_original) {
  TestCluster original(1, 2);
  original.rounds(3);
  TestCluster copy(1, 2);
  copy.logs = original.logs;
  copy.settings.seat.current = 2;
  copy.start(1);
  for (int round = 0; round < 5; ++round) {
    EXPECT_EQ(intrude(original, copy), 0U);
    original.rounds(1, false);
  }
  copy.rounds(5, false);
  EXPECT_TRUE(absl::IsFailedPrecondition(copy.report(1).archive_error));
}

TEST(Ownership, a_reboot_waits_only_after_a_crash_and_that_is_no_failure) {
  for (const bool has_crashed : {false, true}) {
    TestCluster cluster(1, 2);
    cluster.rounds(3);
    cluster.settings.seat = {2, 1, cluster.now.wall.ms - (has_crashed ? 1 : 0)};
    cluster.start(1);
    cluster.rounds(1);
    EXPECT_EQ(cluster.report(1).awaits_lease, has_crashed);
    EXPECT_EQ(cluster.point().time_ms != cluster.now.wall.ms, has_crashed);
    EXPECT_EQ(cluster.report(1).failures, 0U);
    EXPECT_TRUE(cluster.report(1).holdbacks(cluster.now.mono).empty());
  }
}

TEST(Ownership, a_moved_server_continues_after_two_intervals) {
  TestCluster cluster(1, 2);
  cluster.rounds(3);
  cluster.settings.seat.current = 2;
  cluster.start(1);
  cluster.rounds(2);
  EXPECT_EQ(cluster.point().time_ms, cluster.now.wall.ms);
  EXPECT_TRUE(cluster.has_whole_logs());
}

}  // namespace
}  // namespace chasqui::backup::ownership_test
