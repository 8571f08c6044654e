// Presence, typing, and what a user hides from themselves, over three nodes: it must not matter who is led where.
// Over 400 lines because all of them are told in one world.
#include <gtest/gtest.h>

#include "core/testing/club.h"
#include "core/testing/nodes.h"

namespace chasqui::node_ephemeral_test {
namespace {

using testing::Client;
using testing::Login;
using testing::Nodes;

client::ClientFrame watch(std::uint64_t id, std::vector<UserId> users) {
  client::ClientFrame frame;
  frame.set_request_id(id);
  frame.mutable_watch();
  for (const UserId user : users) frame.mutable_watch()->add_users(user.value());
  return frame;
}

client::ClientFrame typing(const ConversationId& conversation) {
  client::ClientFrame frame;
  frame.mutable_typing()->set_conversation(conversation.str());
  return frame;
}

client::ClientFrame send(std::uint64_t id, const ConversationId& conversation, std::uint64_t number,
                         const client::Payload& content) {
  client::Payload payload = content;
  payload.set_nonce(std::string(16, 'n'));
  client::ClientFrame frame;
  frame.set_request_id(id);
  frame.mutable_send()->set_conversation(conversation.str());
  frame.mutable_send()->set_outbox_seq(number);
  frame.mutable_send()->set_payload(payload.SerializeAsString());
  return frame;
}

client::Payload text(const char* words) {
  client::Payload payload;
  payload.set_text(words);
  return payload;
}

struct World {
  Nodes nodes{3};
  Login ana = nodes.provision("ana");
  Login beto = nodes.provision("beto", 2);
  Login eva = nodes.provision("eva", 3);
  ConversationId both = ConversationId::direct(ana.user, beto.user);

  // What was told of that user, the last time; a user of 0: nothing ever.
  client::Presence presence(const Client& client, UserId of) {
    client::Presence last;
    for (const client::ServerFrame& frame : nodes.received(client, client::ServerFrame::kPresences)) {
      for (const client::Presence& one : frame.presences().presences()) {
        if (one.user() == of.value()) last = one;
      }
    }
    return last;
  }
  [[nodiscard]] ShardId shard_of_user(const Login& login) const { return shard_of(login.user, nodes.shards()); }
  // Somebody for whom `place` is a shard that neither ana nor beto need.
  template <class Place>
  Login far(const Place& place) {
    const auto is_needed = [&](ShardId shard) { return shard == shard_of_user(ana) || shard == shard_of_user(beto); };
    Login login = eva;
    for (int i = 1; is_needed(place(login)); ++i) login = nodes.provision("far" + std::to_string(i));
    return login;
  }
  std::size_t typings(const Client& client) { return nodes.received(client, client::ServerFrame::kTyping).size(); }
};

TEST(NodeEphemeral, who_watches_is_told_who_comes_and_goes_wherever_they_are) {
  World world;
  const Client beto = world.nodes.connect(2, world.beto);
  world.nodes.send_frame(beto, watch(1, {world.ana.user, world.eva.user, world.beto.user}));
  world.nodes.run_for(milliseconds(200));
  EXPECT_EQ(world.presence(beto, world.ana.user).user(), world.ana.user.value());
  EXPECT_FALSE(world.presence(beto, world.ana.user).is_online());
  EXPECT_TRUE(world.presence(beto, world.beto.user).is_online());

  const Client ana = world.nodes.connect(1, world.ana);
  world.nodes.run_for(seconds(2));
  EXPECT_TRUE(world.presence(beto, world.ana.user).is_online());
  EXPECT_EQ(world.presence(beto, world.ana.user).last_seen_ms(), 0);

  world.nodes.input(1, SessionClosed{ana.session});
  world.nodes.run_for(seconds(2));
  const client::Presence gone = world.presence(beto, world.ana.user);
  EXPECT_FALSE(gone.is_online());
  EXPECT_GT(gone.last_seen_ms(), 0);
  EXPECT_EQ(gone.last_seen_ms() % 60'000, 0) << "to the minute";
}

TEST(NodeEphemeral, a_user_with_too_many_watchers_is_skipped) {
  Limits limits;
  limits.watchers_user_max = 1;
  World world{.nodes = Nodes(3, {6}, limits)};
  world.nodes.connect(1, world.ana);
  const Client eva = world.nodes.connect(3, world.eva);
  const Client beto = world.nodes.connect(2, world.beto);
  world.nodes.send_frame(eva, watch(1, {world.ana.user}));
  world.nodes.run_for(milliseconds(200));
  world.nodes.send_frame(beto, watch(1, {world.ana.user, world.eva.user}));
  world.nodes.run_for(milliseconds(200));
  EXPECT_TRUE(world.presence(eva, world.ana.user).is_online());
  EXPECT_FALSE(world.presence(beto, world.ana.user).is_online());
  EXPECT_TRUE(world.presence(beto, world.eva.user).is_online());
}

TEST(NodeEphemeral, who_goes_while_an_answer_waits_for_another_shard_is_not_there_when_it_comes) {
  World world;
  const Login far = world.far([&](const Login& login) { return world.shard_of_user(login); });
  const Client ana = world.nodes.connect(1, world.ana);
  const Client beto = world.nodes.connect(2, world.beto);
  world.nodes.run_for(seconds(2));
  world.nodes.mute(world.shard_of_user(far), true);
  world.nodes.run_for(milliseconds(400));
  world.nodes.send_frame(beto, watch(1, {world.ana.user, far.user}));
  world.nodes.run_for(milliseconds(100));
  world.nodes.input(1, SessionClosed{ana.session});
  world.nodes.run_for(seconds(2));
  EXPECT_EQ(world.presence(beto, far.user).user(), 0U) << "there is no answer yet";
  world.nodes.mute(world.shard_of_user(far), false);
  world.nodes.run_for(seconds(3));
  EXPECT_EQ(world.presence(beto, far.user).user(), far.user.value());
  EXPECT_EQ(world.presence(beto, world.ana.user).user(), world.ana.user.value());
  EXPECT_FALSE(world.presence(beto, world.ana.user).is_online());
}

TEST(NodeEphemeral, a_shard_without_a_leader_hides_nobody_else) {
  World world;
  const Login far = world.far([&](const Login& login) { return world.shard_of_user(login); });
  (void)world.nodes.connect(1, world.ana);
  const Client beto = world.nodes.connect(2, world.beto);
  world.nodes.run_for(seconds(2));
  world.nodes.mute(world.shard_of_user(far), true);
  world.nodes.run_for(seconds(2));
  world.nodes.send_frame(beto, watch(9, {world.ana.user, far.user}));
  world.nodes.run_for(seconds(6));
  const auto refused = world.nodes.received(beto, client::ServerFrame::kError);
  ASSERT_EQ(refused.size(), 1U);
  EXPECT_EQ(refused.front().request_id(), 9U);
  EXPECT_TRUE(world.presence(beto, world.ana.user).is_online());
}

TEST(NodeEphemeral, who_goes_while_marks_are_asked_of_several_shards_takes_nothing_from_the_answer) {
  World world;
  const auto talk = [&](const Login& login) { return ConversationId::direct(world.beto.user, login.user); };
  const auto shard_of_talk = [&](const Login& login) { return shard_of(talk(login), world.nodes.shards()); };
  const Login far = world.far(shard_of_talk);
  const Client ana = world.nodes.connect(1, world.ana);
  const Client beto = world.nodes.connect(2, world.beto);
  world.nodes.send_frame(beto, watch(1, {world.ana.user}));
  world.nodes.run_for(seconds(2));
  world.nodes.mute(shard_of_talk(far), true);
  world.nodes.run_for(milliseconds(400));
  client::ClientFrame marks;
  marks.set_request_id(2);
  marks.mutable_marks()->add_conversations(world.both.str());
  marks.mutable_marks()->add_conversations(talk(far).str());
  world.nodes.send_frame(beto, marks);
  world.nodes.run_for(milliseconds(100));
  world.nodes.input(1, SessionClosed{ana.session});
  world.nodes.run_for(seconds(2));
  EXPECT_FALSE(world.presence(beto, world.ana.user).is_online());
  world.nodes.mute(shard_of_talk(far), false);
  world.nodes.run_for(seconds(3));
  const auto answers = world.nodes.received(beto, client::ServerFrame::kMarks);
  ASSERT_EQ(answers.size(), 1U);
  EXPECT_EQ(answers.front().request_id(), 2U);
}

TEST(NodeEphemeral, who_asks_later_is_told_when_somebody_left_and_not_when_they_came) {
  Nodes nodes(1);
  const Login ana = nodes.provision("ana");
  const Login beto = nodes.provision("beto");
  std::uint64_t generation = 0;
  const auto last_seen_ms = [&] {
    const Client client = nodes.connect(1, beto, Version(), ++generation);
    nodes.send_frame(client, watch(1, {ana.user}));
    nodes.run_for(milliseconds(200));
    const auto told = nodes.received(client, client::ServerFrame::kPresences);
    return told.empty() ? -1 : told.back().presences().presences(0).last_seen_ms();
  };
  constexpr std::int64_t minute_ms = 60'000;
  constexpr std::int64_t hour_ms = 60 * minute_ms;
  const Client phone = nodes.connect(1, ana);
  const std::int64_t came_ms = nodes.now().wall.ms;
  nodes.run_for(seconds(100 * 60));
  nodes.input(1, SessionClosed{phone.session});
  const std::int64_t left_ms = nodes.now().wall.ms;
  ASSERT_NE(came_ms / hour_ms, left_ms / hour_ms);
  nodes.run_for(seconds(5 * 60));
  EXPECT_EQ(last_seen_ms(), left_ms - left_ms % minute_ms);

  // After a crash the hour is left: still that of the end, not of the beginning.
  nodes.kill(1);
  nodes.restart(1);
  ASSERT_TRUE(nodes.run_until_ready());
  EXPECT_EQ(last_seen_ms(), left_ms - left_ms % hour_ms);
}

TEST(NodeEphemeral, typing_reaches_the_other_side_if_they_watch_and_nobody_else) {
  World world;
  const Client ana = world.nodes.connect(1, world.ana);
  const Client beto = world.nodes.connect(2, world.beto);
  const Client eva = world.nodes.connect(3, world.eva);
  world.nodes.send_frame(ana, typing(world.both));
  world.nodes.run_for(milliseconds(200));
  EXPECT_EQ(world.typings(beto), 0U) << "he does not watch her";

  world.nodes.send_frame(beto, watch(1, {world.ana.user}));
  world.nodes.send_frame(eva, watch(1, {world.ana.user}));
  world.nodes.run_for(milliseconds(200));
  world.nodes.send_frame(ana, typing(world.both));
  world.nodes.run_for(milliseconds(200));
  ASSERT_EQ(world.typings(beto), 1U);
  const auto told = world.nodes.received(beto, client::ServerFrame::kTyping).front().typing();
  EXPECT_EQ(told.user(), world.ana.user.value());
  EXPECT_EQ(told.conversation(), world.both.str());
  EXPECT_EQ(world.typings(eva), 0U) << "it is not her conversation";
  EXPECT_EQ(world.typings(ana), 0U);

  // A stranger's, and too many: dropped in silence, and the session stands.
  world.nodes.send_frame(eva, typing(world.both));
  for (int i = 0; i < 30; ++i) world.nodes.send_frame(ana, typing(world.both));
  world.nodes.run_for(milliseconds(200));
  EXPECT_LE(world.typings(beto), 11U);
  EXPECT_FALSE(world.nodes.closed(ana));

  // A watch ends after a minute.
  world.nodes.run_for(seconds(61));
  const std::size_t before = world.typings(beto);
  world.nodes.send_frame(ana, typing(world.both));
  world.nodes.run_for(milliseconds(200));
  EXPECT_EQ(world.typings(beto), before);
}

TEST(NodeEphemeral, who_blocks_sees_no_typing_while_their_next_watch_is_being_answered) {
  World world;
  world.nodes.run_for(seconds(30));  // until leaders stay where they are
  // Both are where it is known who watches him, and far from where it is known whom she blocks.
  const std::size_t near = world.nodes.leader_of(shard_of(world.beto.user, world.nodes.shards()));
  ASSERT_NE(near, world.nodes.leader_of(shard_of(world.ana.user, world.nodes.shards())));
  const Client ana = world.nodes.connect(near, world.ana);
  const Client beto = world.nodes.connect(near, world.beto);
  world.nodes.send_frame(ana, watch(1, {world.beto.user}));
  world.nodes.run_for(milliseconds(200));
  world.nodes.send_frame(beto, typing(world.both));
  world.nodes.run_for(milliseconds(200));
  ASSERT_EQ(world.typings(ana), 1U);
  client::ClientFrame block;
  block.set_request_id(2);
  block.mutable_set_gate()->set_user(world.beto.user.value());
  block.mutable_set_gate()->set_gate(client::BLOCKED);
  world.nodes.send_frame(ana, block);
  world.nodes.run_for(seconds(2));
  world.nodes.send_frame(ana, watch(3, {world.beto.user}));
  world.nodes.send_frame(beto, typing(world.both));
  world.nodes.run_for(milliseconds(200));
  EXPECT_EQ(world.typings(ana), 1U);
}

TEST(NodeEphemeral, who_is_accepted_goes_on_seeing_typing) {
  World world;
  world.nodes.run_for(seconds(30));  // until leaders stay where they are
  const Client ana = world.nodes.connect(1, world.ana);
  const Client beto = world.nodes.connect(2, world.beto);
  world.nodes.send_frame(ana, watch(1, {world.beto.user}));
  world.nodes.run_for(milliseconds(200));
  client::ClientFrame accept;
  accept.set_request_id(1);
  accept.mutable_set_gate()->set_user(world.ana.user.value());
  accept.mutable_set_gate()->set_gate(client::OPEN);
  world.nodes.send_frame(beto, accept);
  world.nodes.run_for(seconds(2));
  world.nodes.send_frame(beto, typing(world.both));
  world.nodes.run_for(milliseconds(200));
  EXPECT_EQ(world.typings(ana), 1U);
}

TEST(NodeEphemeral, typing_in_a_group_reaches_members_who_watch_as_long_as_both_are_members) {
  World world;
  const Client ana = world.nodes.connect(1, world.ana);
  const Client beto = world.nodes.connect(2, world.beto);
  const Client eva = world.nodes.connect(3, world.eva);
  for (const Client& one : {beto, eva}) world.nodes.send_frame(one, watch(1, {world.ana.user}));
  const auto say = [&](const Client& who, client::ClientFrame frame) {
    world.nodes.send_frame(who, std::move(frame));
    world.nodes.run_for(milliseconds(400));
  };
  // Ids that fall to different shards: the group's leader is here or elsewhere.
  for (std::uint64_t id = 1; id <= 6; ++id) {
    const ConversationId club = ConversationId::group(world.ana.user, id);
    const auto before = std::pair(world.typings(beto), world.typings(eva));
    say(ana, typing(club));
    EXPECT_EQ(world.typings(beto), before.first) << "there is no such group";
    say(ana, testing::change_frame(1, club, testing::create_group("Club", {world.beto.user})));
    say(ana, typing(club));
    EXPECT_EQ(world.typings(beto), before.first + 1);
    EXPECT_EQ(world.nodes.received(beto, client::ServerFrame::kTyping).back().typing().conversation(), club.str());
    EXPECT_EQ(world.typings(eva), before.second) << "she is no member";
    say(ana, testing::change_frame(2, club, testing::remove_member(world.beto.user)));
    say(ana, typing(club));
    EXPECT_EQ(world.typings(beto), before.first + 1) << "he is none any more";
    world.nodes.run_for(seconds(2));  // no more than one a second
  }
}

TEST(NodeEphemeral, who_wants_to_be_seen_by_nobody_looks_like_nobody) {
  World world;
  const Client ana = world.nodes.connect(1, world.ana);
  const Client beto = world.nodes.connect(2, world.beto);
  world.nodes.send_frame(beto, watch(1, {world.ana.user}));
  world.nodes.run_for(milliseconds(200));
  client::ClientFrame privacy;
  privacy.set_request_id(2);
  privacy.mutable_set_privacy()->set_presence(client::NOBODY);
  world.nodes.send_frame(ana, privacy);
  world.nodes.run_for(milliseconds(500));
  ASSERT_EQ(world.nodes.received(ana, client::ServerFrame::kPrivacySet).size(), 1U);
  world.nodes.send_frame(ana, typing(world.both));
  world.nodes.run_for(milliseconds(200));
  EXPECT_EQ(world.typings(beto), 0U) << "who watched her before does no more";

  const UserId nobody(world.ana.user.value() ^ 1);
  world.nodes.send_frame(beto, watch(3, {world.ana.user, nobody}));
  world.nodes.run_for(milliseconds(200));
  client::Presence hers = world.presence(beto, world.ana.user);
  const client::Presence nobodys = world.presence(beto, nobody);
  hers.set_user(nobody.value());
  EXPECT_EQ(hers.SerializeAsString(), nobodys.SerializeAsString());
}

TEST(NodeEphemeral, at_most_64_are_watched) {
  World world;
  const Client ana = world.nodes.connect(1, world.ana);
  world.nodes.send_frame(ana, watch(1, std::vector<UserId>(64, world.beto.user)));
  world.nodes.send_frame(ana, watch(2, std::vector<UserId>(65, world.beto.user)));
  world.nodes.run_for(milliseconds(200));
  ASSERT_EQ(world.nodes.received(ana, client::ServerFrame::kError).size(), 1U);
  EXPECT_EQ(world.nodes.received(ana, client::ServerFrame::kError).front().request_id(), 2U);
}

TEST(NodeSettings, what_is_hidden_on_one_device_is_told_to_the_others) {
  World world;
  const Client ana = world.nodes.connect(1, world.ana);
  const Client beto = world.nodes.connect(2, world.beto);
  world.nodes.send_frame(ana, send(1, world.both, 1, text("hola")));
  world.nodes.run_for(milliseconds(500));
  client::ClientFrame hide;
  hide.set_request_id(2);
  hide.mutable_hide()->set_conversation(world.both.str());
  hide.mutable_hide()->set_first_seq(1);
  hide.mutable_hide()->set_last_seq(1);
  world.nodes.send_frame(beto, hide);
  world.nodes.run_for(milliseconds(500));
  const auto answers = world.nodes.received(beto, client::ServerFrame::kHidden);
  ASSERT_EQ(answers.size(), 1U);
  EXPECT_EQ(answers.front().hidden().hides(), 1U);
  const auto heads = world.nodes.received(beto, client::ServerFrame::kHead);
  ASSERT_FALSE(heads.empty()) << "each session of his is told";
  EXPECT_EQ(heads.back().head().hides(), 1U);
  for (const client::ServerFrame& head : world.nodes.received(ana, client::ServerFrame::kHead)) {
    EXPECT_EQ(head.head().hides(), 0U) << "it is nobody else's business";
  }

  // A new device learns it by its sync, and asks what.
  const Client phone = world.nodes.connect(3, world.beto, Version(), 2);
  world.nodes.run_for(milliseconds(200));
  const auto hello = world.nodes.received(phone, client::ServerFrame::kHello);
  ASSERT_EQ(hello.size(), 1U);
  std::uint64_t hides = 0;
  for (const client::IndexEntry& entry : hello.front().hello().sync().entries()) hides = std::max(hides, entry.hides());
  EXPECT_EQ(hides, 1U);
  client::ClientFrame ask;
  ask.set_request_id(9);
  ask.mutable_ask_hidden()->set_conversation(world.both.str());
  world.nodes.send_frame(phone, ask);
  world.nodes.run_for(milliseconds(200));
  ASSERT_EQ(world.nodes.received(phone, client::ServerFrame::kHidden).size(), 1U);
  EXPECT_EQ(world.nodes.received(phone, client::ServerFrame::kHidden).front().hidden().ranges_size(), 2);
}

TEST(NodeSettings, a_chat_that_ends_in_withheld_messages_can_be_cleared) {
  World world;
  const Client ana = world.nodes.connect(1, world.ana);
  const Client beto = world.nodes.connect(2, world.beto);
  client::ClientFrame frame;
  frame.set_request_id(2);
  frame.mutable_set_gate()->set_user(world.ana.user.value());
  frame.mutable_set_gate()->set_gate(client::BLOCKED);
  world.nodes.send_frame(beto, frame);
  world.nodes.run_for(milliseconds(500));
  world.nodes.send_frame(ana, send(1, world.both, 1, text("hola")));
  world.nodes.run_for(milliseconds(500));
  frame.mutable_hide()->set_conversation(world.both.str());
  frame.mutable_hide()->set_first_seq(1);
  for (const std::uint64_t last : {1U, 2U}) {
    frame.mutable_hide()->set_last_seq(last);
    world.nodes.send_frame(beto, frame);
    world.nodes.run_for(milliseconds(500));
    EXPECT_EQ(world.nodes.received(beto, client::ServerFrame::kHidden).size(), 1U);
  }
  EXPECT_EQ(world.nodes.received(beto, client::ServerFrame::kError).at(0).error().code(), client::NOT_FOUND);
}

TEST(NodeExpiry, a_message_disappears_from_every_replica_when_its_time_is_over) {
  World world;
  const Client ana = world.nodes.connect(1, world.ana);
  client::Payload timer;
  timer.mutable_timer()->set_seconds(5);
  world.nodes.send_frame(ana, send(1, world.both, 1, timer));
  world.nodes.send_frame(ana, send(2, world.both, 2, text("a secret of five seconds")));
  world.nodes.run_for(seconds(4));
  const auto found = [&] {
    std::size_t nodes = 0;
    for (std::size_t node = 1; node <= 3; ++node) {
      if (world.nodes.runs(node)) world.nodes.node(node).write_rows();
      for (const auto& [key, value] : world.nodes.store_of(node).rows()) {
        if (value.find("a secret of five seconds") == std::string::npos) continue;
        ++nodes;
        break;
      }
    }
    return nodes;
  };
  EXPECT_EQ(found(), 3U);
  world.nodes.run_for(seconds(3));
  EXPECT_EQ(found(), 0U);

  // A new leader goes on where the old one was.
  world.nodes.send_frame(ana, send(3, world.both, 3, text("a secret of five seconds")));
  world.nodes.run_for(milliseconds(1'500));
  EXPECT_EQ(found(), 3U);
  std::size_t leader = 0;
  for (std::uint32_t shard = 0; shard < world.nodes.shards().value; ++shard) {
    const std::size_t leads = world.nodes.leader_of(ShardId(shard));
    for (const auto& [key, value] : world.nodes.store_of(leads).rows()) {
      const bool is_here = key.substr(0, 2) == std::string({'\0', static_cast<char>(shard)});
      if (is_here && value.find("a secret of five seconds") != std::string::npos) leader = leads;
    }
  }
  ASSERT_NE(leader, 0U);
  world.nodes.kill(leader);
  world.nodes.run_for(seconds(2));
  EXPECT_EQ(found(), 2U);
  world.nodes.run_for(seconds(10));
  EXPECT_EQ(found(), 0U);
}

}  // namespace
}  // namespace chasqui::node_ephemeral_test
