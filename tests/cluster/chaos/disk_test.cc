// Disks that fail, fill up, hang or are slow, one node at a time, under load: the node stops rather than forget, or the
// others go on without it; nothing accepted is lost.
#include <gtest/gtest.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <string>
#include <vector>

#include "tests/cluster/chaos/cluster.h"
#include "tests/cluster/chaos/faults.h"
#include "tests/cluster/chaos/progress.h"

namespace chasqui::cluster::disk_test {
namespace {

using std::chrono::seconds;
constexpr std::size_t devices = 30;

class FaultyDisk : public ::testing::Test {
 protected:
  void SetUp() override {
    cluster_.start_all();
    ASSERT_FALSE(HasFailure());
    ASSERT_NO_FATAL_FAILURE(start_chatting(cluster_, phones_, cluster_.provision(devices)));
    phones_.run_for(seconds(1));
  }
  void finish() {
    phones_.settle();
    phones_.check_both_sides();
    phones_.judge();
    EXPECT_FALSE(HasFailure()) << cluster_.last_words();
  }
  // Of what was accepted since then, in ascending order.
  [[nodiscard]] std::vector<milliseconds> waits_since(Clock::time_point moment) const {
    std::vector<milliseconds> waits;
    for (const Ticked& tick : phones_.ticked()) {
      if (tick.accepted > moment) waits.push_back(tick.pause());
    }
    std::sort(waits.begin(), waits.end());
    return waits;
  }

  bench::TemporaryFolder folder_;
  Cluster cluster_{folder_.path(), with_faulty_disks(Cluster::on_loopback(3))};
  Phones phones_{history_path(::testing::UnitTest::GetInstance()->current_test_info()->name()),
                 "tests/cluster/chaos/disk_test.cc"};
  Chaos chaos_{cluster_, phones_, environment("CHASQUI_SEED", 1)};
  DiskTrouble disks_{cluster_, phones_, chaos_};
};

TEST_F(FaultyDisk, a_sync_that_fails_once_ends_the_process_with_74_it_stays_down_and_nothing_is_lost) {
  for (std::size_t i = 0; i < 9; ++i) {
    const std::size_t place = i % cluster_.size();
    phones_.run_for(milliseconds(chaos_.draw(0, 1'500)));
    disks_.fail_a_sync(place);
    if (i < 3) {  // whoever starts it again without a look is refused
      ASSERT_TRUE(cluster_.node(place).spawn().ok());
      disks_.must_end(place, "started as it is");
      EXPECT_EQ(cluster_.node(place).exit_code(), 74);
      EXPECT_NE(cluster_.node(place).log_tail(1'000).find("has failed before"), std::string::npos)
          << cluster_.node(place).log_tail();
    }
    disks_.take_back(place);
    ASSERT_FALSE(HasFailure()) << "failure " << i + 1 << "\n" << cluster_.last_words();
  }
  finish();
}

TEST_F(FaultyDisk, a_write_that_fails_ends_the_process_with_74_and_nothing_is_lost) {
  for (std::size_t place = 0; place < cluster_.size(); ++place) {
    NodeProcess& node = cluster_.node(place);
    node.disk().fail_writes(EIO, 1);
    disks_.must_end(place, "a write fails");
    EXPECT_EQ(node.exit_code(), 74) << node.log_tail();
    EXPECT_TRUE(std::filesystem::exists(disks_.suspect(place))) << node.log_tail();
    EXPECT_EQ(node.disk().writes_failed(), 1U) << "it wrote on";
    disks_.take_back(place);
    ASSERT_FALSE(HasFailure()) << cluster_.last_words();
  }
  finish();
}

// Free space is watched so that this is not met (R17); where it is met all the same, the store is no suspect.
TEST_F(FaultyDisk, a_disk_without_room_ends_the_process_which_comes_back_when_there_is_room) {
  for (std::size_t place = 0; place < cluster_.size(); ++place) {
    NodeProcess& node = cluster_.node(place);
    node.disk().fail_writes(ENOSPC, 1'000'000'000);
    disks_.must_end(place, "no room");
    EXPECT_NE(node.exit_code(), 0) << node.log_tail();
    EXPECT_NE(node.exit_code(), 74) << node.log_tail();
    EXPECT_FALSE(std::filesystem::exists(disks_.suspect(place))) << node.log_tail();
    phones_.run_for(seconds(1));
    node.disk().heal();
    chaos_.start(place);
    chaos_.wait_until_ready(place);
    ASSERT_FALSE(HasFailure()) << cluster_.last_words();
  }
  finish();
}

TEST_F(FaultyDisk, each_node_in_turn_hands_its_shards_over_while_its_syncs_are_slow) {
  std::size_t place = 0;
  for (const std::uint32_t delay_ms : {200U, 1'000U, 2'000U}) {
    const auto begin = Clock::now();
    ASSERT_TRUE(hands_over_when_slow(cluster_, phones_, place, delay_ms));
    ASSERT_TRUE(every_phone_sends(phones_)) << delay_ms << " ms";
    EXPECT_LT(waits_since(begin).back(), seconds(8)) << delay_ms << " ms";
    EXPECT_GT(cluster_.node(place).disk().syncs_delayed(), 0U);
    cluster_.node(place++).disk().heal();
  }
  finish();
}

TEST_F(FaultyDisk, a_disk_that_hangs_only_pauses_its_node_and_the_others_go_on) {
  NodeProcess& node = cluster_.node(1);
  const auto begin = Clock::now();
  node.disk().delay_syncs(35'000);
  phones_.note(1, "syncs hang");
  // No sync returns, so these acknowledgements cannot have waited for this disk.
  EXPECT_TRUE(every_phone_sends(phones_));
  phones_.run_for(seconds(30));
  node.disk().delay_syncs(0);
  phones_.note(1, "syncs return");
  EXPECT_TRUE(phones_.run_until([&] { return cluster_.stat(1, "shards_led") > 0; }, seconds(120))) << node.log_tail();
  const std::vector<milliseconds> waits = waits_since(begin);
  ASSERT_GT(waits.size(), devices * 10) << "the others went on";
  EXPECT_LT(waits.back(), seconds(5)) << "it hands over after 2 s";
  finish();
}

}  // namespace
}  // namespace chasqui::cluster::disk_test
