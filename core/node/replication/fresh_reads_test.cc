#include <gtest/gtest.h>

#include "core/testing/town.h"

namespace chasqui::fresh_reads_test {
namespace {

TEST(FreshReads, a_pause_that_only_the_wall_clock_has_counted_ends_the_lease) {
  for (const bool was_paused : {false, true}) {
    testing::Town t;
    t.world.run_for(seconds(10));  // The leaders move to their homes.
    const std::size_t leader = t.world.leader_of(t.of_both);
    const testing::Client phone = t.world.connect(leader, t.ana);
    t.world.run_for(seconds(1));
    t.world.send_frame(phone, testing::send(1, t.both));
    t.world.run_for(milliseconds(20));
    ASSERT_EQ(t.world.received(phone, client::ServerFrame::kAccepted).size(), 1U);

    t.world.is_dropped = [](std::size_t, std::size_t, const std::string&) { return true; };
    t.world.run_for(milliseconds(3));
    if (was_paused) t.world.clock_ahead_ms[leader] = 1'200;
    client::ClientFrame frame;
    frame.set_request_id(7);
    frame.mutable_history()->set_conversation(t.both.str());
    t.world.send_frame(phone, frame);
    t.world.run_for(milliseconds(100));
    EXPECT_EQ(t.world.received(phone, client::ServerFrame::kHistory).empty(), was_paused);
  }
}

}  // namespace
}  // namespace chasqui::fresh_reads_test
