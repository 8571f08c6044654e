#include "core/replica/lagging_followers.h"

#include <gtest/gtest.h>

#include "core/replica/lease.h"

namespace chasqui::replica::lagging_followers_test {
namespace {

// A slow disk can hold a follower's responses for seconds.
TEST(LaggingFollowers, only_a_rejection_from_after_the_offer_gives_up_the_log_of_a_copy) {
  const ReplicaId follower(2);
  const MonoTime offered_at = MonoTime{} + seconds(10);
  LaggingFollowers lagging;
  lagging.add(offered_at, follower, RaftIndex(18));
  lagging.offered_snapshot(offered_at, follower, RaftIndex(69));

  peer::AppendResult rejection;
  rejection.set_rejected(69);
  rejection.set_last_index(64);
  rejection.set_echo(Lease::stamp(offered_at));
  lagging.responded(offered_at + seconds(1), follower, rejection);
  EXPECT_EQ(lagging.all().at(follower).position, RaftIndex(69));

  rejection.set_echo(Lease::stamp(offered_at + milliseconds(100)));
  lagging.responded(offered_at + seconds(1), follower, rejection);
  EXPECT_EQ(lagging.all().at(follower).position, RaftIndex(64)) << "the offer was lost, and must be repeated";
}

}  // namespace
}  // namespace chasqui::replica::lagging_followers_test
