#include "core/backup/verifier.h"

#include <gtest/gtest.h>

#include "core/backup/test_cluster.h"

namespace chasqui::backup::verifier_test {
namespace {

using testing::MemoryDestination;

class VerifierTest : public ::testing::Test {
 protected:
  VerifierTest() {
    cluster.rounds(2);
    cluster.append(0, std::string(32, 'h'));
    cluster.rounds(2);
    file = "files/" + cluster.destination.list("files/").at(0);
  }

  // Verifies backup 1. Each step is performed on the destination that `at_step` returns.
  absl::StatusOr<Findings> verify(const std::function<MemoryDestination&(int)>& at_step = nullptr) {
    Lane lane;
    Verifier verifier(lane, {{Layout::Bundles, &MemoryDestination::file_name}, 1});
    lane.start({}, verifier.run());
    for (steps = 0; std::optional<Operation> operation = lane.take_operation(); ++steps)
      lane.resume({}, *(at_step ? at_step(steps) : cluster.destination).perform(*operation));
    if (absl::Status status = lane.take_outcome(); !status.ok()) return status;
    return verifier.findings();
  }

  [[nodiscard]] std::set<std::string> recorded() {
    const Inventory inventory = cluster.destination.survey({});
    std::set<std::string> paths;
    for (const auto& item : inventory.damage.items()) paths.insert(item.path());
    return paths;
  }

  // Lets the destination look empty during every possible range of steps.
  void expect_despite_any_outage(const std::set<std::string>& damaged) {
    const MemoryDestination original = cluster.destination;
    const std::set<std::string> before = recorded();
    ASSERT_TRUE(verify().ok());
    int verdicts = 0;
    for (int first = 0, count = steps; first < count; ++first) {
      for (int last = first; last < count; ++last) {
        SCOPED_TRACE(absl::StrCat("steps ", first, " to ", last));
        cluster.destination = original;
        MemoryDestination bare;
        const auto found =
            verify([&](int step) -> auto& { return first <= step && step <= last ? bare : cluster.destination; });
        ASSERT_TRUE(found.ok() ? found->fatal.empty() == damaged.empty() : absl::IsUnavailable(found.status()));
        ASSERT_EQ(recorded(), found.ok() && found->recorded.ok() ? damaged : before);
        verdicts += found.ok() ? 1 : 0;
      }
    }
    EXPECT_GT(verdicts, 20);
  }

  TestCluster cluster{1, 2};
  std::string file;
  int steps = 0;
};

TEST_F(VerifierTest, no_outage_condemns_an_intact_backup) {
  expect_despite_any_outage({});
}

TEST_F(VerifierTest, no_outage_hides_damage_or_clears_its_record) {
  for (const std::string& path :
       {file, cluster.destination.chunk_of(1, ShardId(1)), std::string("archive/1-1-1/0/1")}) {
    cluster.destination.objects.at(path).is_damaged = true;
    expect_despite_any_outage({path});
    ASSERT_TRUE(verify().ok());
    expect_despite_any_outage({path});
    cluster.destination.objects.at(path).is_damaged = false;
    expect_despite_any_outage({});
  }
}

TEST_F(VerifierTest, a_backup_that_is_pruned_meanwhile_is_not_damaged) {
  cluster.settings.snapshot_interval = seconds(15);
  cluster.start(1);
  cluster.rounds(2);
  const MemoryDestination original = cluster.destination;
  ASSERT_TRUE(verify().ok());
  for (int pruned_at = 0, count = steps; pruned_at < count; ++pruned_at) {
    cluster.destination = original;
    const auto found = verify([&](int step) -> auto& {
      if (step == pruned_at) cluster.destination.prune(2);
      return cluster.destination;
    });
    EXPECT_TRUE(found.ok() ? found->fatal.empty() : absl::IsNotFound(found.status())) << pruned_at;
    EXPECT_TRUE(recorded().empty());
  }
}

TEST_F(VerifierTest, a_backup_that_is_healthy_but_unverified_does_not_wait_for_the_periodic_verification) {
  cluster.lose(".verified");
  cluster.rounds(3);
  EXPECT_TRUE(cluster.inventory().backups.back().is_verified);
  const int verifications = cluster.verifications;
  cluster.rounds(5);
  EXPECT_EQ(cluster.verifications, verifications);
}

TEST_F(VerifierTest, a_finding_ends_when_the_object_is_back) {
  auto object = cluster.destination.objects.extract(cluster.destination.chunk_of(1, ShardId(1)));
  ASSERT_EQ(verify().value().fatal.at(0).path, object.key());
  EXPECT_FALSE(cluster.point().time_ms);
  cluster.destination.objects.insert(std::move(object));
  EXPECT_EQ(cluster.point().time_ms, cluster.now.wall.ms);
  EXPECT_FALSE(recorded().empty());
  cluster.rounds(4);
  EXPECT_TRUE(recorded().empty());
  EXPECT_EQ(cluster.inventory().backups.size(), 1U);
  EXPECT_EQ(cluster.report(1).point.time_ms, cluster.now.wall.ms);
}

}  // namespace
}  // namespace chasqui::backup::verifier_test
