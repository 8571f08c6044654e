// What of the frames that pass a node becomes a fact.
#include "sim/tap.h"

#include <gtest/gtest.h>

#include <algorithm>

namespace chasqui::sim::tap_test {
namespace {

std::size_t taken(Tap& tap, SessionId session) {
  client::ClientMessage message;
  message.add_frames()->mutable_typing()->set_conversation(std::string(16, 'c'));
  std::vector<Fact> facts;
  tap.frame_in({session, message.SerializeAsString()}, facts);
  return static_cast<std::size_t>(std::ranges::count_if(facts, [](const Fact& fact) { return fact.is<FrameTaken>(); }));
}

TEST(Tap, what_a_node_takes_is_seen_until_the_node_knows_that_the_session_is_over) {
  Tap tap(0);
  EXPECT_EQ(taken(tap, SessionId(1)), 0U) << "nobody has connected";
  tap.session_opened(SessionId(1), false);
  tap.session_opened(SessionId(2), true);
  EXPECT_EQ(taken(tap, SessionId(1)), 1U);
  EXPECT_EQ(taken(tap, SessionId(2)), 1U) << "of who means harm, too";
  std::vector<Fact> facts;
  tap.session_over(SessionId(1), facts);
  EXPECT_EQ(facts.size(), 1U);
  EXPECT_EQ(taken(tap, SessionId(1)), 0U);
  tap.session_over(SessionId(1), facts);
  EXPECT_EQ(facts.size(), 1U) << "it is said once";
}

TEST(Tap, what_is_told_to_who_has_hung_up_is_told_to_nobody) {
  Tap tap(0);
  tap.session_opened(SessionId(1), false);
  client::ServerMessage message;
  message.add_frames()->mutable_receipt()->set_conversation(std::string(16, 'c'));
  std::vector<Fact> facts;
  tap.send_out({SessionId(1), message.SerializeAsString()}, false, facts);
  EXPECT_TRUE(facts.empty());
  tap.send_out({SessionId(1), message.SerializeAsString()}, true, facts);
  EXPECT_FALSE(facts.empty());
}

}  // namespace
}  // namespace chasqui::sim::tap_test
