#include "core/client/acks.h"

#include <gtest/gtest.h>

namespace chasqui::client::acks_test {
namespace {

const ConversationId chat = ConversationId::direct(UserId(1), UserId(2));
const ConversationId club = ConversationId::group(UserId(1), 7);
constexpr MonoTime start{1};

MonoTime at(std::int64_t ms) {
  return start + milliseconds(ms);
}

class AcksTest : public ::testing::Test {
 protected:
  // How many are said then.
  std::size_t said(std::int64_t ms, bool riding = false) { return acks.take(at(ms), riding, HistoryEpoch(1)).size(); }
  Acks acks{milliseconds(20), milliseconds(200)};
};

TEST_F(AcksTest, what_came_of_a_chat_waits_20_ms_and_of_a_group_200) {
  acks.on_taken(chat, Seq(1), at(0));
  acks.on_taken(club, Seq(1), at(0));
  EXPECT_EQ(acks.next_deadline(), at(20));
  EXPECT_EQ(said(19), 0U);
  EXPECT_EQ(said(20), 1U);
  for (std::int64_t ms = 50; ms < 200; ms += 50) {
    acks.on_taken(club, Seq(static_cast<std::uint64_t>(ms)), at(ms));
    EXPECT_EQ(said(ms), 0U) << "one more message does not put it off, nor bring it forward";
  }
  const std::vector<Ack> due = acks.take(at(200), false, HistoryEpoch(1));
  ASSERT_EQ(due.size(), 1U);
  EXPECT_EQ(due[0].delivered_seq(), 150U);
}

TEST_F(AcksTest, what_was_read_of_a_group_waits_no_longer_than_of_a_chat) {
  acks.on_taken(club, Seq(3), at(0));
  EXPECT_TRUE(acks.on_read(club, Seq(3), at(10)));
  EXPECT_EQ(acks.next_deadline(), at(30));
  EXPECT_EQ(said(30), 1U);
}

// The end of a conversation may be withheld from this user: it is taken, and was never delivered.
TEST_F(AcksTest, nothing_is_read_that_was_not_delivered) {
  acks.on_taken(chat, Seq(4), at(0));
  EXPECT_TRUE(acks.on_read(chat, Seq(6), at(0)));
  const std::vector<Ack> due = acks.take(at(20), false, HistoryEpoch(1));
  ASSERT_EQ(due.size(), 1U);
  EXPECT_EQ(due[0].read_seq(), 4U);
}

TEST_F(AcksTest, whatever_waits_rides_on_a_frame_that_leaves) {
  acks.on_taken(chat, Seq(1), at(0));
  acks.on_taken(club, Seq(1), at(0));
  EXPECT_EQ(said(1, true), 2U);
  EXPECT_EQ(said(300), 0U) << "it was said";
}

TEST_F(AcksTest, only_a_delivery_in_a_group_may_wait_for_its_response) {
  acks.accept_deferred_responses(seconds(40));
  acks.on_taken(chat, Seq(1), at(0));
  acks.on_taken(club, Seq(1), at(0));
  const std::vector<Ack> first = acks.take(at(200), false, HistoryEpoch(1));
  ASSERT_EQ(first.size(), 2U);
  EXPECT_FALSE(first[0].may_defer_response());
  EXPECT_TRUE(first[1].may_defer_response());
  EXPECT_TRUE(acks.on_confirmed(chat, Seq(1), Seq()));
  EXPECT_EQ(acks.next_deadline(), at(40'200)) << "a lost Ack is still repeated";
  EXPECT_TRUE(acks.on_read(club, Seq(1), at(300)));
  EXPECT_FALSE(acks.take(at(320), false, HistoryEpoch(1)).at(0).may_defer_response());
  EXPECT_EQ(acks.next_deadline(), at(2'320));
}

}  // namespace
}  // namespace chasqui::client::acks_test
