// Whom a reply mentions. The frames are those of a released client, which names nobody in a reply.
#include <gtest/gtest.h>

#include <map>

#include "core/base/index_marks.h"
#include "core/base/levels.h"
#include "core/testing/club.h"
#include "core/testing/nodes.h"

namespace chasqui::reply_mentions_test {

using testing::Login;

client::Payload reply_to(std::uint64_t seq) {
  client::Payload payload;
  payload.set_text("an answer");
  payload.mutable_about()->set_kind(client::About::REPLY);
  payload.mutable_about()->set_seq(seq);
  return payload;
}

// Beto has written event 2 of Ana's group, and event 1 of their direct conversation.
struct World {
  explicit World(std::uint32_t level = levels::newest) : nodes(1, {2}, Limits{}, {level}) {
    nodes.run_for(seconds(5));
    client::Payload payload;
    *payload.mutable_change() = testing::create_group("Club", {beto.user});
    send(ana, club, payload);
    payload.set_text("a question");
    send(beto, club, payload);
    send(beto, direct, payload);
  }
  // Returns the frames of a new session that has sent `frame`.
  const std::vector<client::ServerFrame>& request(const Login& login, const client::ClientFrame& frame) {
    const testing::Client session = nodes.connect(1, login);
    nodes.send_frame(session, frame);
    nodes.run_for(seconds(2));
    return nodes.received(session);
  }
  void send(const Login& login, const ConversationId& conversation, const client::Payload& payload) {
    request(login, testing::payload_frame(++sent[{login.user, conversation}], conversation, payload));
  }
  client::Event newest(const Login& login, const ConversationId& conversation) {
    for (const client::ServerFrame& frame : request(login, testing::history_frame(9, conversation, 0, 1, true))) {
      if (frame.history().events_size() == 1) return frame.history().events(0);
    }
    ADD_FAILURE() << "the history is empty";
    return {};
  }
  std::uint64_t mentions(const Login& login, const ConversationId& conversation) {
    for (const client::ServerFrame& frame : request(login, testing::history_frame(9, conversation, 0))) {
      for (const client::IndexEntry& entry : frame.hello().sync().entries()) {
        if (entry.conversation() == conversation.str()) return counts_of(entry).unread_mentions();
      }
    }
    ADD_FAILURE() << "the index lacks the conversation";
    return 0;
  }

  testing::Nodes nodes;
  Login ana = nodes.provision("ana");
  Login beto = nodes.provision("beto");
  ConversationId club = ConversationId::group(ana.user, 1);
  ConversationId direct = ConversationId::direct(ana.user, beto.user);
  std::map<std::pair<UserId, ConversationId>, std::uint64_t> sent;
};

TEST(ReplyMentions, a_reply_mentions_the_author_once_even_if_it_also_names_them) {
  World t;
  for (const ConversationId& conversation : {t.club, t.direct}) {
    client::Payload reply = reply_to(conversation.is_group() ? 2 : 1);
    t.send(t.ana, conversation, reply);
    EXPECT_EQ(t.mentions(t.beto, conversation), 1U);
    EXPECT_EQ(t.newest(t.beto, conversation).replied_user(), t.beto.user.value());
    reply.add_mentions(t.beto.user.value());
    t.send(t.ana, conversation, reply);
    EXPECT_EQ(t.mentions(t.beto, conversation), 2U);
    EXPECT_EQ(t.mentions(t.ana, conversation), 0U);
  }
}

TEST(ReplyMentions, a_reply_to_oneself_or_to_a_former_member_mentions_nobody) {
  World t;
  t.send(t.beto, t.club, reply_to(2));
  EXPECT_EQ(t.newest(t.ana, t.club).replied_user(), 0U);
  client::Payload removal;
  *removal.mutable_change() = testing::remove_member(t.beto.user);
  t.send(t.ana, t.club, removal);
  t.send(t.ana, t.club, reply_to(2));
  const client::Event reply = t.newest(t.ana, t.club);
  EXPECT_EQ(reply.seq(), 5U);
  EXPECT_EQ(reply.replied_user(), 0U);
  EXPECT_EQ(t.mentions(t.beto, t.club), 0U);
}

TEST(ReplyMentions, the_reply_of_a_blocked_user_counts_for_nothing_and_does_not_reveal_the_block) {
  World t;
  client::ClientFrame block;
  block.set_request_id(9);
  block.mutable_set_gate()->set_user(t.ana.user.value());
  block.mutable_set_gate()->set_gate(client::BLOCKED);
  t.request(t.beto, block);
  t.send(t.ana, t.direct, reply_to(1));
  EXPECT_EQ(t.mentions(t.beto, t.direct), 0U);
  EXPECT_EQ(t.newest(t.beto, t.direct).replied_user(), 0U);
  EXPECT_EQ(t.newest(t.ana, t.direct).replied_user(), t.beto.user.value());
}

TEST(ReplyMentions, a_reply_mentions_nobody_before_the_upgrade) {
  World t(levels::organizations);
  t.send(t.ana, t.club, reply_to(2));
  const client::Event reply = t.newest(t.beto, t.club);
  EXPECT_EQ(reply.seq(), 3U);
  EXPECT_EQ(reply.replied_user(), 0U);
  EXPECT_EQ(t.mentions(t.beto, t.club), 0U);
}

}  // namespace chasqui::reply_mentions_test
