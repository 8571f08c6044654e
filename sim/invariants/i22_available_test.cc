// I22 and a shard that is founded while the cluster is split.
#include "sim/invariants/i22_available.h"

#include <gtest/gtest.h>

namespace chasqui::sim::i22_available_test {
namespace {

const ShardId founded(1);

// Nodes 0 and 1 lead shard 0 and found another one on all five, while they do not reach the other three.
class FoundedAmidSplit : public testing::Test {
 protected:
  FoundedAmidSplit() {
    for (std::uint32_t node = 0; node < 5; ++node) judge_.see(at_, NodeStarted{node, ""});
    judge_.see(at_, LeadChanged{0, ShardId(0), RaftTerm(1), true});
    set_paths(false);
    judge_.see(at_, ShardPlaced{founded, {0, 1, 2, 3, 4}, {}, {}, false});
    judge_.see(at_, ReplicaMade{0, founded});
    judge_.see(at_, ReplicaMade{1, founded});
  }
  void set_paths(bool open) {
    for (const std::uint32_t near : {0U, 1U}) {
      for (const std::uint32_t far : {2U, 3U, 4U}) {
        judge_.see(at_, PathChanged{near, far, open});
        judge_.see(at_, PathChanged{far, near, open});
      }
    }
  }
  std::size_t violations_after(int seconds) {
    for (int i = 0; i < seconds; ++i) judge_.see(at_ += second, TrafficCounted{});
    return judge_.violations().size();
  }

  Available judge_{{{0, 1, 2, 3, 4}, {{0, 1, 2}}}};
  Time at_ = 0;
};

TEST_F(FoundedAmidSplit, who_cannot_have_heard_of_it_is_no_majority) {
  EXPECT_EQ(violations_after(60), 0U);
}

TEST_F(FoundedAmidSplit, who_has_made_their_replicas_must_elect) {
  for (const std::uint32_t far : {2U, 3U, 4U}) judge_.see(at_, ReplicaMade{far, founded});
  EXPECT_EQ(violations_after(9), 0U);
  EXPECT_EQ(violations_after(2), 1U);
}

TEST_F(FoundedAmidSplit, who_could_have_heard_of_it_must_elect_though_no_replica_was_made) {
  EXPECT_EQ(violations_after(20), 0U);
  set_paths(true);
  EXPECT_EQ(violations_after(9), 0U);
  EXPECT_EQ(violations_after(2), 1U);
}

}  // namespace
}  // namespace chasqui::sim::i22_available_test
