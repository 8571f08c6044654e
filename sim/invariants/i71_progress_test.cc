// I71 on fixed histories: five nodes, of which 0, 1 and 2 hold the only shard.
#include "sim/invariants/i71_progress.h"

#include <gtest/gtest.h>

namespace chasqui::sim::i71_progress_test {
namespace {

class LastingFault : public testing::Test {
 protected:
  LastingFault() {
    checker_.see(at_, EntryCommitted{});
    survey();
  }

  void survey() { checker_.see(at_, ConditionsChanged{0, &conditions_}); }
  void cut(std::uint32_t from, const std::vector<std::uint32_t>& others) {
    for (const std::uint32_t to : others) checker_.see(at_, PathChanged{from, to, false});
  }
  // Returns whether that response to a Sync is a violation.
  bool rejects(std::uint32_t node, client::Code code, Time takes = 0, const std::string& message = "no leader") {
    const std::size_t before = checker_.violations().size();
    client::ClientFrame request;
    request.set_request_id(1);
    request.mutable_sync();
    checker_.see(at_, FrameTaken{node, SessionId(1), UserId(1), DeviceId(1), &request});
    client::ServerFrame response;
    response.set_request_id(1);
    response.mutable_error()->set_code(code);
    response.mutable_error()->set_message(message);
    checker_.see(at_ += takes, FrameLeft{node, SessionId(1), UserId(1), DeviceId(1), &response});
    return checker_.violations().size() > before;
  }

  Model model_;
  Conditions conditions_{.works = std::vector<bool>(5, true), .is_distant = std::vector<bool>(5)};
  Progress checker_{model_, Limits(), 1, {{0, 1, 2, 3, 4}, {{0, 1, 2}}}};
  Time at_ = 0;
};

TEST_F(LastingFault, a_request_must_succeed_once_the_faults_have_stopped_changing) {
  at_ = 60 * second;
  cut(4, {0, 1, 2});
  at_ += 11 * second;
  EXPECT_FALSE(rejects(4, client::UNAVAILABLE));
  at_ += second;
  EXPECT_TRUE(rejects(4, client::UNAVAILABLE)) << "node 3 is the hub";
  EXPECT_TRUE(rejects(4, client::ABORTED, 0, "the request timed out"));
  EXPECT_FALSE(rejects(4, client::UNAVAILABLE, 0, "the server has too many pending reads"));
  EXPECT_FALSE(rejects(4, client::OK));
  EXPECT_EQ(checker_.counts().in_fault, 5U);
  EXPECT_EQ(checker_.counts().judged_in_fault, 4U);
}

TEST_F(LastingFault, the_hub_needs_both_directions_and_a_connected_majority) {
  cut(4, {0, 1, 2});
  cut(2, {3});
  at_ += 20 * second;
  EXPECT_TRUE(rejects(4, client::UNAVAILABLE));
  cut(0, {1});
  at_ += 20 * second;
  EXPECT_FALSE(rejects(4, client::UNAVAILABLE)) << "the two replicas that node 3 reaches do not reach each other";
  EXPECT_TRUE(rejects(3, client::UNAVAILABLE)) << "node 0 is its hub";
  conditions_.works[2] = false;
  survey();
  at_ += 20 * second;
  EXPECT_FALSE(rejects(3, client::UNAVAILABLE));
}

TEST_F(LastingFault, the_bound_grows_with_the_injected_delay_up_to_the_deadline) {
  at_ += 20 * second;
  EXPECT_TRUE(rejects(0, client::OK, 2 * second));
  conditions_.sync = second;
  survey();
  at_ += 30 * second;
  EXPECT_FALSE(rejects(0, client::OK, 3 * second));
  EXPECT_TRUE(rejects(0, client::OK, 4 * second));
  conditions_.sync = 2 * second;
  survey();
  at_ += 60 * second;
  EXPECT_FALSE(rejects(0, client::UNAVAILABLE));
}

TEST_F(LastingFault, a_handover_adds_one_election_to_the_requests_that_meet_it) {
  conditions_.sync = 400 * millisecond;
  survey();
  at_ += 60 * second;
  checker_.see(at_, HandoverBegan{0, 1, ShardId(0)});
  EXPECT_FALSE(rejects(0, client::OK, 4 * second));
  EXPECT_TRUE(rejects(0, client::OK, 4 * second)) << "the election is over";
  checker_.see(at_, HandoverBegan{1, 0, ShardId(0)});
  EXPECT_TRUE(rejects(0, client::OK, 5 * second));
}

TEST_F(LastingFault, only_an_isolated_node_refuses_sessions) {
  cut(3, {0, 1, 2, 4});
  at_ += 30 * second;
  checker_.see(at_, NodeMeasured{3, {}, 0, {.lacks_majority = true}});
  checker_.see(at_, NodeMeasured{4, {}, 0, {}});
  EXPECT_TRUE(checker_.violations().empty());
  checker_.see(at_, NodeMeasured{3, {}, 0, {}});
  checker_.see(at_, NodeMeasured{4, {}, 0, {.lacks_majority = true}});
  EXPECT_EQ(checker_.violations().size(), 2U);
}

TEST(ProgressShare, a_campaign_fails_if_the_rule_hardly_applies) {
  ProgressShare share;
  for (int seed = 0; seed < 19; ++seed) share.add({100, 0});
  share.add({0, 0});
  EXPECT_FALSE(share.is_too_low());
  share.add({100, 0});
  EXPECT_TRUE(share.is_too_low());
  for (int seed = 0; seed < 30; ++seed) share.add({100, 1});
  EXPECT_FALSE(share.is_too_low());
}

}  // namespace
}  // namespace chasqui::sim::i71_progress_test
