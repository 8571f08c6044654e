// Work that shares a frame or a tick with other work, and so must still arrive.
#include <gtest/gtest.h>

#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/index_marks.h"
#include "core/base/levels.h"
#include "core/testing/club.h"
#include "core/testing/nodes.h"
#include "core/testing/town.h"

namespace chasqui::merged_work_test {

using client::ServerFrame;

client::ClientFrame delivered(const ConversationId& chat, std::uint64_t seq) {
  client::ClientFrame frame = testing::ack(chat, seq);
  frame.mutable_ack()->clear_read_seq();
  return frame;
}

// Ana and Beto have each written one message, and Ana's device has acknowledged both.
struct Pair {
  explicit Pair(std::size_t count = 1, std::uint32_t level = levels::newest)
      : nodes(count, {16}, Limits::bench(), std::vector(count, level)) {
    nodes.run_for(seconds(15));
    ana = nodes.connect(1, ana_login);
    beto = nodes.connect(count, beto_login);
    say(ana, testing::text_frame(1, chat, "hola"));
    say(beto, testing::text_frame(1, chat, "buenas"));
    say(ana, delivered(chat, 2));
  }
  // Returns the frames that the session receives in that time.
  std::vector<ServerFrame> say(const testing::Client& session, const client::ClientFrame& frame,
                               Duration time = seconds(3)) {
    const auto before = std::ssize(nodes.received(session));
    nodes.send_frame(session, frame);
    nodes.run_for(time);
    return {nodes.received(session).begin() + before, nodes.received(session).end()};
  }
  // The highest delivered watermark of `user` that Beto has been sent.
  std::uint64_t delivered_of(UserId user) {
    std::uint64_t seq = 0;
    for (const ServerFrame& frame : nodes.received(beto, ServerFrame::kReceipt)) {
      if (frame.receipt().user() == user.value()) seq = std::max(seq, frame.receipt().delivered_seq());
    }
    return seq;
  }

  testing::Nodes nodes;
  testing::Login ana_login = nodes.provision("ana");
  testing::Login beto_login = nodes.provision("beto");
  ConversationId chat = ConversationId::direct(ana_login.user, beto_login.user);
  testing::Client ana;
  testing::Client beto;
};

std::vector<ServerFrame> only(std::vector<ServerFrame> frames, ServerFrame::BodyCase kind) {
  std::erase_if(frames, [kind](const ServerFrame& frame) { return frame.body_case() != kind; });
  return frames;
}

client::ClientFrame ping() {
  client::ClientFrame frame;
  frame.set_request_id(9'999);
  frame.mutable_ping();
  return frame;
}

TEST(MergedWork, new_unread_counts_come_with_the_response_and_not_again) {
  for (const std::size_t nodes : {1U, 3U}) {
    Pair t(nodes);
    for (const client::ClientFrame& request : {testing::ack(t.chat, 2), testing::text_frame(2, t.chat, "again")}) {
      const std::vector<ServerFrame> soon = t.say(t.ana, request, milliseconds(120));
      const std::vector<ServerFrame> heads = only(soon, ServerFrame::kHead);
      ASSERT_EQ(heads.size(), 1U) << nodes;
      EXPECT_EQ(heads[0].head().read(), 2U);
      EXPECT_EQ(heads[0].head().messages(), request.has_send() ? 3U : 2U);
      EXPECT_EQ(counts_of(heads[0].head()).unread(), 0U);
      for (const ServerFrame& frame : soon) EXPECT_FALSE(frame.acked().has_counts() || frame.accepted().has_counts());
      EXPECT_TRUE(only(t.say(t.ana, ping()), ServerFrame::kHead).empty()) << nodes;
    }
  }
}

TEST(MergedWork, a_direct_message_advances_the_watermark_of_its_sender_from_level_14) {
  for (const std::uint32_t level : {levels::alerts, levels::sender_watermarks}) {
    Pair t(1, level);
    t.say(t.ana, testing::text_frame(2, t.chat, "again"));
    EXPECT_EQ(t.delivered_of(t.ana_login.user), level == levels::alerts ? 2U : 3U);
  }
}

TEST(MergedWork, a_message_does_not_acknowledge_an_earlier_one_that_its_sender_lacks) {
  Pair t;
  t.say(t.beto, testing::text_frame(2, t.chat, "unacknowledged"));
  t.say(t.ana, testing::text_frame(2, t.chat, "again"));
  EXPECT_EQ(t.delivered_of(t.ana_login.user), 2U);
}

TEST(MergedWork, a_deferred_response_precedes_the_next_frame_and_does_not_pile_up) {
  Pair t;
  client::ClientFrame ack = delivered(t.chat, 2);
  ack.mutable_ack()->set_may_defer_response(true);
  ack.set_request_id(100);
  EXPECT_TRUE(t.say(t.ana, ack).empty());
  const std::vector<ServerFrame> frames = t.say(t.ana, ping());
  ASSERT_EQ(frames.size(), 2U);
  EXPECT_EQ(frames[0].acked().delivered_seq(), 2U);
  EXPECT_TRUE(frames[1].has_pong());

  std::size_t responses = 0;
  for (std::uint64_t id = 101; id <= 140; ++id) {
    ack.set_request_id(id);
    responses += t.say(t.ana, ack, milliseconds(100)).size();
  }
  EXPECT_GE(responses, 20U);
  ack.mutable_ack()->set_may_defer_response(false);
  ack.set_request_id(141);
  EXPECT_EQ(responses + t.say(t.ana, ack).size(), 41U);
}

TEST(MergedWork, watermarks_and_index_updates_of_all_shards_are_logged_only_at_ticks) {
  Pair t;
  std::vector<ConversationId> chats;
  for (int i = 0; i < 20; ++i) {
    const testing::Login other = t.nodes.provision(absl::StrCat("user", i));
    chats.push_back(ConversationId::direct(t.ana_login.user, other.user));
    t.say(t.nodes.connect(1, other), testing::text_frame(1, chats.back(), "hola"));
  }
  std::set<MonoTime> appends;
  t.nodes.on_output = [&](const Output& output) {
    if (std::holds_alternative<LogAppend>(output)) appends.insert(t.nodes.now().mono);
  };
  for (const ConversationId& chat : chats) t.say(t.ana, testing::ack(chat, 1), milliseconds(7));
  t.nodes.run_for(seconds(3));
  ASSERT_GE(appends.size(), 3U);
  for (const MonoTime time : appends) EXPECT_EQ((time - *appends.begin()).ns % milliseconds(50).ns, 0);
}

TEST(MergedWork, in_a_cluster_a_send_never_waits_and_its_receipt_waits_for_one_tick) {
  Pair t(3);
  for (std::uint64_t number = 2; number < 14; ++number) {
    t.nodes.run_for(milliseconds(1'013));  // each round has another distance to the tick
    const auto frames = t.say(t.beto, testing::text_frame(number, t.chat, "hola"), milliseconds(8));
    ASSERT_EQ(only(frames, ServerFrame::kAccepted).size(), 1U);
    EXPECT_EQ(t.nodes.received(t.ana, ServerFrame::kPush).back().push().event().seq(), number + 1);
    t.say(t.ana, testing::ack(t.chat, number + 1), milliseconds(50 + 10 + 8));
    EXPECT_EQ(t.delivered_of(t.ana_login.user), number + 1);
  }
}

}  // namespace chasqui::merged_work_test
