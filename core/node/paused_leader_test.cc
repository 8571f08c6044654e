// Sends that have waited in the sockets of a paused leader.
#include <gtest/gtest.h>

#include "core/testing/town.h"

namespace chasqui::paused_leader_test {
namespace {

// The third node is down, so nobody replaces the leader during its pause.
struct Town : testing::Town {
  Town() : testing::Town({1}) {
    world.run_for(seconds(10));
    leader = world.leader_of(of_both);
    const std::size_t gateway = leader % 3 + 1;
    sender = world.connect(gateway, ana);
    world.kill(gateway % 3 + 1);
    world.run_for(seconds(2));
  }
  void send_during_a_pause(Duration pause) {
    world.stop(leader, true);
    world.send_frame(sender, testing::send(1, both));
    world.run_for(pause);
    world.stop(leader, false);
  }

  std::size_t leader = 0;
  testing::Client sender;
};

TEST(PausedLeader, does_not_store_a_send_whose_deadline_has_passed_but_accepts_its_retry) {
  Town town;
  town.send_during_a_pause(seconds(12));
  town.world.run_for(seconds(3));
  EXPECT_EQ(town.head(town.sender), 0U);
  town.world.send_frame(town.sender, testing::send(1, town.both));
  town.world.run_for(milliseconds(100));
  const auto accepted = town.world.received(town.sender, client::ServerFrame::kAccepted);
  ASSERT_EQ(accepted.size(), 1U);
  EXPECT_FALSE(accepted[0].accepted().again());
}

TEST(PausedLeader, stores_a_send_after_a_pause_that_is_shorter_than_the_deadline) {
  Town town;
  town.send_during_a_pause(seconds(2));
  town.world.run_for(milliseconds(500));
  EXPECT_EQ(town.head(town.sender), 1U);
}

}  // namespace
}  // namespace chasqui::paused_leader_test
