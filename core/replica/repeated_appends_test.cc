// Rule 27 of consensus.md: what a leader sends again to a follower that makes no progress.
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "core/replica/test_bench.h"

namespace chasqui::replica {
namespace {

// Replica 1 leads, replica 2 keeps up, and replica 3 has not responded in this term.
class RepeatedAppendsTest : public ::testing::Test {
 protected:
  void SetUp() override {
    bench_.have(servers({1, 2, 3}));
    bench_.boot();
    bench_.lead(2);
    for (int i = 0; i < 30; ++i) ASSERT_TRUE(bench_.propose(std::string(1'000, 'x')).ok());
    bench_.sync();
    bench_.take_messages();
  }

  // Returns the number of entries in each message to replica 3 since the last call.
  std::vector<int> take_sizes() {
    std::vector<int> sizes;
    for (const auto& message : bench_.sent(peer::RaftMessage::kAppend, 3))
      sizes.push_back(message.append().entries_size());
    bench_.take_messages();
    return sizes;
  }

  std::vector<int> heartbeats(int count) {
    for (int i = 0; i < count; ++i) {
      bench_.receive(bench_.append_result(2, bench_.group->last_index().value()));
      bench_.ms += 100;
      bench_.tick();
    }
    return take_sizes();
  }

  Bench bench_{1};
};

TEST_F(RepeatedAppendsTest, a_silent_follower_is_sent_the_entries_once_and_then_only_the_first) {
  EXPECT_EQ(heartbeats(1), std::vector<int>{31});
  EXPECT_EQ(heartbeats(20), std::vector<int>(20, 1));
}

TEST_F(RepeatedAppendsTest, the_rest_follows_as_soon_as_the_probe_is_acknowledged) {
  heartbeats(3);
  bench_.receive(bench_.append_result(3, 2));
  EXPECT_EQ(take_sizes(), std::vector<int>{30});
}

// The next message has the same position as the probe, but the library will not repeat it.
TEST_F(RepeatedAppendsTest, everything_follows_once_the_position_of_the_probe_is_confirmed) {
  heartbeats(3);
  bench_.receive(bench_.append_result(3, 1));
  EXPECT_EQ(take_sizes(), std::vector<int>{31});
}

TEST_F(RepeatedAppendsTest, lost_entries_are_sent_again_in_full_only_once) {
  bench_.receive(bench_.append_result(3, 2));
  bench_.receive(bench_.append_result(3, 10));
  take_sizes();
  bench_.receive(bench_.append_result(3, 10, 32));
  EXPECT_EQ(take_sizes(), std::vector<int>{22});
  EXPECT_EQ(heartbeats(5), std::vector<int>(5, 1));
}

}  // namespace
}  // namespace chasqui::replica
