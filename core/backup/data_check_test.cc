#include "core/backup/data_check.h"

#include <gtest/gtest.h>

#include "core/backup/test_cluster.h"

namespace chasqui::backup::data_check_test {
namespace {

format::Member place(const char* host, const char* data_dir, const char* listen, bool is_unique = false) {
  format::Member member;
  member.set_host(host);
  member.set_data_dir(data_dir);
  member.set_listen(listen);
  member.set_is_listen_unique(is_unique);
  return member;
}

DataState state_of(TestCluster& cluster) {
  return cluster.processes.at(1).archiver->progress().data;
}

// A server with a backup that has just restarted.
class DataChecks : public ::testing::Test {
 protected:
  DataChecks() {
    cluster.rounds(3);
    cluster.settings.checks_at_start = true;
    cluster.start(1);
  }
  TestCluster cluster{1, 2};
};

TEST_F(DataChecks, the_right_data_is_trusted_without_a_write) {
  const std::uint64_t writes = cluster.destination.writes;
  EXPECT_EQ(state_of(cluster), DataState::Checking);
  cluster.check_data(1);
  EXPECT_EQ(state_of(cluster), DataState::Trusted);
  EXPECT_EQ(cluster.destination.writes, writes);
}

TEST_F(DataChecks, an_old_copy_is_held_across_restarts_until_the_loss_is_accepted) {
  cluster.logs[1].pop_back();
  cluster.check_data(1);
  cluster.settings.hold = cluster.report(1).hold;
  ASSERT_TRUE(cluster.settings.hold);
  cluster.is_reachable = false;
  cluster.start(1);
  cluster.accepted_losses = {DataCheck::emptied_token};
  cluster.rounds(2, false);
  EXPECT_EQ(state_of(cluster), DataState::Held);

  cluster.is_reachable = true;
  cluster.accepted_losses = {cluster.settings.hold.value_or(format::Hold()).token()};
  cluster.rounds(2, false);
  EXPECT_EQ(state_of(cluster), DataState::Trusted);
  EXPECT_FALSE(cluster.processes.at(1).archiver->progress().is_binding);
  EXPECT_TRUE(absl::IsFailedPrecondition(cluster.report(1).archive_error));
}

TEST_F(DataChecks, a_replaced_cluster_is_held_once_for_each_new_successor) {
  const std::uint64_t writes = cluster.destination.writes;
  cluster.destination.successors = {"a", "b"};
  cluster.check_data(1);
  cluster.rounds(1, false);
  const std::uint64_t token = cluster.report(1).hold.value_or(format::Hold()).token();
  EXPECT_EQ(state_of(cluster), DataState::Held);
  EXPECT_EQ(cause_of_hold(token), HoldCause::Replaced);
  EXPECT_EQ(cluster.destination.writes, writes);

  cluster.accepted_losses = {token};
  cluster.rounds(2);
  EXPECT_EQ(state_of(cluster), DataState::Trusted);
  EXPECT_EQ(cluster.point().time_ms, cluster.now.wall.ms);
  cluster.destination.successors.emplace_back("c");
  cluster.rounds(21, false);
  EXPECT_EQ(state_of(cluster), DataState::Held);
}

TEST_F(DataChecks, a_node_that_was_cut_off_learns_of_a_recovery_in_its_next_round) {
  cluster.rounds(2);
  cluster.is_reachable = false;
  cluster.rounds(1, false);
  cluster.destination.successors = {"a"};
  cluster.is_reachable = true;
  cluster.rounds(1, false);
  EXPECT_EQ(state_of(cluster), DataState::Held);
}

TEST_F(DataChecks, a_failing_destination_ends_the_check_but_its_evidence_counts_later) {
  cluster.logs[0].pop_back();
  cluster.is_reachable = false;
  cluster.check_data(1);
  EXPECT_EQ(state_of(cluster), DataState::Trusted);
  cluster.is_reachable = true;
  cluster.rounds(1);
  EXPECT_EQ(state_of(cluster), DataState::Held);
}

TEST_F(DataChecks, an_archive_without_a_claim_is_no_evidence) {
  cluster.logs[0].pop_back();
  cluster.lose(claim_path);
  cluster.rounds(2, false);
  EXPECT_EQ(state_of(cluster), DataState::Trusted);
}

TEST_F(DataChecks, a_follower_that_is_behind_waits_only_until_the_deadline) {
  cluster.leaders[0] = 2;
  cluster.logs[0].pop_back();
  cluster.check_data(1);
  EXPECT_EQ(state_of(cluster), DataState::Checking);
  cluster.now.mono = cluster.now.mono + DataCheck::duration_max;
  cluster.check_data(1);
  const ArchiveProgress& progress = cluster.processes.at(1).archiver->progress();
  EXPECT_EQ(progress.data, DataState::Trusted);
  EXPECT_TRUE(progress.is_binding);
  EXPECT_EQ(progress.archived.at(0).value(), cluster.logs[0].size() + 1);
}

TEST(DataCheck, a_process_that_has_returned_to_a_snapshot_of_its_memory_is_held_and_overwrites_nothing) {
  TestCluster original(1, 1);
  TestCluster snapshot(1, 1);
  original.rounds(5);
  snapshot.rounds(3);
  snapshot.destination = original.destination;
  snapshot.now = original.now;
  for (int i = 0; i < 3; ++i) snapshot.append_to_all();
  snapshot.rounds(4);
  EXPECT_EQ(state_of(snapshot), DataState::Held);
  EXPECT_EQ(snapshot.destination.writes, original.destination.writes);
}

TEST(DataCheck, only_a_new_cluster_in_a_members_place_is_held) {
  const auto is_held = [](const std::function<void(TestCluster&)>& change) {
    TestCluster cluster(1, 1);
    cluster.settings.member = *cluster.destination.other_heads.emplace_back().mutable_member() = place("a", "/d", ":1");
    change(cluster);
    cluster.start(1);
    cluster.rounds(2);
    return state_of(cluster) == DataState::Held && !cluster.destination.marker;
  };
  EXPECT_TRUE(is_held([](TestCluster&) {}));
  EXPECT_FALSE(is_held([](TestCluster& one) { one.settings.member = place("b", "/d", ":1"); }));
  EXPECT_FALSE(is_held([](TestCluster& one) { one.settings.is_destination_changed = true; }));
  EXPECT_FALSE(is_held([](TestCluster& one) { one.processes[1].expected_history = any_history; }));
  EXPECT_FALSE(is_held([](TestCluster& one) { one.processes[1].is_newcomer = true; }));
  EXPECT_FALSE(
      is_held([](TestCluster& one) { one.destination.other_heads.emplace_back().set_identity(one.identity.id()); }));
}

TEST(DataCheck, a_place_is_a_directory_on_a_host_or_behind_an_address) {
  EXPECT_TRUE(is_same_place(place("a", "/d", ""), place("a", "/d", ":1")));
  EXPECT_TRUE(is_same_place(place("b", "/d", "192.0.2.1:1"), place("a", "/d", "192.0.2.1:1", true)));
  EXPECT_FALSE(is_same_place(place("b", "/d", ""), place("a", "/d", "192.0.2.1:1", true)));
  EXPECT_FALSE(is_same_place(place("a", "/d", ":2"), place("a", "/d", ":1")));
  EXPECT_FALSE(is_same_place(place("a", "/e", ":1"), place("a", "/d", ":1")));
  EXPECT_FALSE(is_same_place({}, {}));
}

}  // namespace
}  // namespace chasqui::backup::data_check_test
