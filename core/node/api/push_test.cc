// Push notifications where real processes cannot easily go: long waits, single shards that are down, and many chats.

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/testing/api_calls.h"
#include "core/testing/town.h"
#include "proto/api.pb.h"

namespace chasqui::testing::api_test {
namespace {

// Beto has accepted Ana and is subscribed.
class PushDelivery : public ::testing::Test {
 protected:
  explicit PushDelivery(std::size_t nodes = 3, ShardCount shards = {8}) : world(nodes, shards) {
    world.on_external_work = [this](const std::string& bytes) { return serve(bytes); };
    world.run_for(seconds(5));
    ask(beto, send_message, "to: 'ana' text: 'hello'");
    ask(beto, set_push, "endpoint: 'https://push.example/1' keys { p256dh: 'p' auth: 'a' }");
    world.run_for(seconds(1));
  }

  std::optional<std::string> serve(const std::string& bytes) {
    api::ExternalRequest request;
    EXPECT_TRUE(request.ParsePartialFromString(bytes));
    if (request.has_push()) pushes.push_back(request.push().message());
    if (!outcome) return std::nullopt;
    api::ExternalResponse response;
    response.set_public_key("key");
    response.mutable_push()->set_outcome(*outcome);
    return response.SerializePartialAsString();
  }

  void ask(const Login& login, api::Operation operation, const std::string& fields) {
    EXPECT_EQ(call(world, &login, operation, fields).message, "");
  }
  void write(const Login& sender, const std::string& text, Duration then = seconds(1)) {
    ask(sender, send_message, absl::StrCat("to: 'beto' text: '", text, "'"));
    world.run_for(then);
  }
  void set_active(const Client& client, bool is_active, Duration then) {
    client::ClientFrame frame;
    frame.set_request_id(7);
    frame.mutable_attention()->set_is_active(is_active);
    world.send_frame(client, frame);
    world.run_for(then);
  }
  // To Beto's first message.
  void react(const std::string& text, Duration then = seconds(1)) {
    ask(ana, set_reaction, absl::StrCat("conversation: 'beto' seq: 1 text: '", text, "'"));
    world.run_for(then);
  }
  std::uint32_t pending() { return body<api::PushStatus>(call(world, &beto, get_push, "")).pending(); }

  Nodes world;
  Login ana = world.provision("ana");
  Login beto = world.provision("beto");
  std::optional<api::PushResult::Outcome> outcome = api::PushResult::ACCEPTED;  // nullopt: the service hangs
  std::vector<api::PushMessage> pushes;
};

class PushOnOneNode : public PushDelivery {
 protected:
  PushOnOneNode() : PushDelivery(1, {1}) {}
};

TEST_F(PushDelivery, a_new_leader_repeats_a_push_that_was_in_flight) {
  outcome.reset();
  write(ana, "lunch?");
  ASSERT_EQ(pushes.size(), 1U);
  outcome = api::PushResult::ACCEPTED;
  world.kill(world.leader_of(shard_of(beto.user, world.shards())));
  world.run_for(seconds(30));
  ASSERT_EQ(pushes.size(), 2U);
  EXPECT_EQ(pushes[1].chats(0).text(), "lunch?");
}

TEST_F(PushDelivery, a_leader_that_returns_does_not_wait_for_a_device_that_became_inactive_meanwhile) {
  const ShardId shard = shard_of(beto.user, world.shards());
  const std::size_t home = world.leader_of(shard);
  const Client page = world.connect(home % 3 + 1, beto);
  world.run_for(seconds(1));
  set_active(page, true, seconds(1));
  world.stop(home, true);
  world.run_for(seconds(4));
  set_active(page, false, seconds(1));
  world.stop(home, false);
  world.run_for(seconds(10));
  ASSERT_EQ(world.leader_of(shard), home);
  write(ana, "lunch?", seconds(2));
  EXPECT_EQ(pushes.size(), 1U);
}

TEST_F(PushDelivery, a_guest_gets_none_after_the_token_of_its_application_is_revoked) {
  const auto bot = body<api::Account>(call(world, nullptr, create_bot, "handle: 'shop'"));
  const auto token = body<api::Token>(call(world, nullptr, create_token, "user: 'shop' scopes: 'embed'"));
  const Login shop = login_with(bot.id(), token.token());
  const auto issued = body<api::EmbeddedLogin>(call(world, &shop, log_in_embedded, "external_id: 'a-1'"));
  ask(login_with(issued.user(), issued.token()), set_push,
      "endpoint: 'https://push.example/2' keys { p256dh: 'p' auth: 'a' }");
  const std::string message = absl::StrCat("to: '", issued.handle(), "' text: 'hello'");
  ask(ana, send_message, message);
  world.run_for(seconds(5));
  ASSERT_EQ(pushes.size(), 1U);

  ASSERT_EQ(call(world, nullptr, revoke_device, "user: 'shop' device: 1").code, 0U);
  ask(beto, send_message, message);
  world.run_for(seconds(5));
  EXPECT_EQ(pushes.size(), 1U);
}

TEST_F(PushDelivery, an_expired_login_gets_no_text_and_only_until_its_period_or_its_logout) {
  const auto bot = body<api::Account>(call(world, nullptr, create_bot, "handle: 'shop'"));
  const auto token = body<api::Token>(call(world, nullptr, create_token, "user: 'shop' scopes: ['embed', 'guests']"));
  const Login shop = login_with(bot.id(), token.token());
  for (const std::string ending : {"period", "logout", "suspension"}) {
    SCOPED_TRACE(ending);
    pushes.clear();
    const std::string wanted = "external_id: '" + ending + "' expires_in_s: 20 push_after_expiry_s: 100";
    const auto issued = body<api::EmbeddedLogin>(call(world, &shop, log_in_embedded, wanted));
    const Login guest = login_with(issued.user(), issued.token());
    ask(guest, send_message, "to: 'ana' text: 'hello'");
    ask(guest, set_push, "endpoint: 'https://push.example/2' keys { p256dh: 'p' auth: 'a' }");
    const auto notify = [&](Duration then) {
      call(world, &ana, send_message, absl::StrCat("to: '", issued.handle(), "' text: 'secret'"));
      world.run_for(then);
    };
    notify(seconds(30));
    notify(seconds(30));
    ASSERT_EQ(pushes.size(), 2U);
    EXPECT_NE(pushes[0].DebugString().find("secret"), std::string::npos);
    for (const char* hidden : {"secret", "\"ana\""}) EXPECT_EQ(pushes[1].DebugString().find(hidden), std::string::npos);
    EXPECT_EQ(call(world, &guest, get_me, "").code, client::UNAUTHENTICATED);

    if (ending == "period") world.run_for(seconds(70));
    if (ending == "logout") ask(guest, log_out, "");
    if (ending == "suspension") ask(shop, suspend_guest, "user: '" + issued.handle() + "'");
    notify(seconds(30));
    EXPECT_EQ(pushes.size(), 2U);
  }
}

TEST_F(PushDelivery, a_phones_token_serves_only_the_login_that_has_registered_it_last) {
  const Login carla = world.provision("carla");
  ask(carla, send_message, "to: 'ana' text: 'hello'");
  const auto subscribe = [&](const Login& login, const std::string& token) {
    ask(login, set_push, "endpoint: 'app://ios/" + token + "' keys { p256dh: 'p' auth: 'a' }");
  };
  const auto notified = [&] {
    pushes.clear();
    for (const std::string to : {"beto", "carla"}) ask(ana, send_message, "to: '" + to + "' text: 'hi'");
    world.run_for(seconds(5));
    return pushes.size() == 1 ? UserId(pushes[0].user()) : UserId();
  };
  const auto is_subscribed = [&](const Login& login) {
    return body<api::PushStatus>(call(world, &login, get_push, "")).is_subscribed();
  };
  subscribe(beto, "00ff");
  subscribe(carla, "00FF");
  EXPECT_FALSE(is_subscribed(beto)) << "no push has been attempted yet, but he will get none";
  EXPECT_TRUE(is_subscribed(carla));
  subscribe(beto, "00ff");  // His subscription is unchanged, and must take the token back all the same.
  EXPECT_EQ(notified(), beto.user);
  subscribe(carla, "00ff");
  EXPECT_EQ(notified(), carla.user);
  EXPECT_FALSE(is_subscribed(beto));
}

TEST_F(PushDelivery, a_conversation_whose_shard_is_down_waits_without_blocking_the_others) {
  const auto shard_with = [&](const Login& other) {
    return shard_of(ConversationId::direct(other.user, beto.user), world.shards());
  };
  Login other = ana;
  for (int i = 0; shard_with(other) == shard_with(ana) || shard_with(other) == shard_of(beto.user, world.shards()) ||
                  shard_with(other) == shard_of(ana.user, world.shards());
       ++i)
    other = world.provision(absl::StrCat("user", i));
  outcome = api::PushResult::RETRY;
  write(other, "first");
  world.mute(shard_with(other), true);
  world.run_for(seconds(20));
  outcome = api::PushResult::ACCEPTED;
  pushes.clear();
  write(ana, "second", seconds(3));
  ASSERT_EQ(pushes.size(), 1U);
  EXPECT_EQ(pushes[0].chats(0).text(), "second");

  world.mute(shard_with(other), false);
  world.run_for(seconds(15));
  ASSERT_EQ(pushes.size(), 2U);
  EXPECT_EQ(pushes[1].chats(0).kind(), api::PushMessage::REQUEST);
}

TEST_F(PushDelivery, a_call_is_pushed_while_another_device_is_active_and_later_as_missed) {
  const Client caller = world.connect(1, ana);
  const Client laptop = world.connect(2, beto);
  world.run_for(seconds(1));
  std::uint64_t outbox_seq = 0;
  const auto send = [&](client::Payload payload) {
    payload.set_nonce(std::string(16, 'n'));
    client::ClientFrame frame;
    frame.set_request_id(10 + outbox_seq);
    frame.mutable_send()->set_conversation(ConversationId::direct(ana.user, beto.user).str());
    frame.mutable_send()->set_outbox_seq(++outbox_seq);
    frame.mutable_send()->set_payload(payload.SerializeAsString());
    world.send_frame(caller, frame);
    world.run_for(seconds(2));
  };
  client::ClientFrame add;
  add.set_request_id(5);
  const std::string secret(32, 's');
  add.mutable_add_device()->set_secret_hash(std::string(view(blake2b_256(secret))));
  world.send_frame(laptop, add);
  world.run_for(seconds(1));
  Login other = beto;
  other.device = DeviceId(world.received(laptop, client::ServerFrame::kDeviceAdded).at(0).device_added().device());
  other.secret = secret;
  const Client active = world.connect(3, other);
  world.run_for(seconds(1));
  set_active(active, true, seconds(1));
  write(ana, "a message waits", seconds(2));
  EXPECT_EQ(pushes.size(), 0U);

  client::Payload invitation;
  invitation.mutable_call()->set_dialed_ms(world.now().wall.ms);
  send(invitation);
  ASSERT_EQ(pushes.size(), 1U);
  EXPECT_EQ(pushes[0].chats(0).kind(), api::PushMessage::CALL);
  EXPECT_NEAR(pushes[0].chats(0).rings_s(), 44, 1);

  set_active(active, false, seconds(1));
  client::Payload end;
  end.mutable_about()->set_kind(client::About::CALL_END);
  end.mutable_about()->set_seq(pushes[0].chats(0).seq());
  end.mutable_call()->set_outcome(client::CallInfo::MISSED);
  send(end);
  ASSERT_EQ(pushes.size(), 2U);
  EXPECT_EQ(pushes[1].chats(0).kind(), api::PushMessage::MISSED_CALL);

  end.mutable_call()->set_outcome(client::CallInfo::COMPLETED);
  send(end);
  EXPECT_EQ(pushes.size(), 2U);
}

TEST_F(PushOnOneNode, retries_back_off_and_end_after_a_day) {
  outcome = api::PushResult::RETRY;
  write(ana, "anyone?", seconds(std::int64_t{23} * 3'600));
  EXPECT_EQ(pending(), 1U);
  EXPECT_GT(pushes.size(), 23U * 4);
  EXPECT_LT(pushes.size(), 23U * 6);
  world.run_for(seconds(std::int64_t{2} * 3'600));
  EXPECT_EQ(pending(), 0U);
}

TEST_F(PushOnOneNode, a_subscription_lapses_after_90_days_without_renewal) {
  constexpr std::int64_t day_s = 86'400;
  world.run_for(seconds(89 * day_s));
  write(ana, "in time", seconds(2 * day_s));
  write(ana, "too late");
  EXPECT_EQ(pushes.size(), 1U);
  EXPECT_FALSE(body<api::PushStatus>(call(world, &beto, get_push, "")).is_subscribed());
}

TEST_F(PushOnOneNode, a_flood_is_combined_and_its_last_message_is_pushed) {
  for (int i = 1; i <= 100; ++i) write(ana, absl::StrCat(i), milliseconds(290));
  world.run_for(seconds(4));
  EXPECT_LE(pushes.size(), 10U + 34 / 3);
  EXPECT_EQ(pushes.at(pushes.size() - 1).chats(0).text(), "100");
  EXPECT_EQ(pushes.back().unread(), 100U);
}

TEST_F(PushOnOneNode, one_push_summarizes_an_outage) {
  outcome = api::PushResult::REJECTED;
  for (int i = 0; i < 70; ++i) write(world.provision(absl::StrCat("user", i)), "hi");
  EXPECT_EQ(pending(), 64U);
  outcome = api::PushResult::ACCEPTED;
  world.run_for(seconds(3'600));
  ASSERT_EQ(pushes.size(), 2U);
  EXPECT_EQ(pushes[1].chats(0).sender(), "@user69");
  EXPECT_EQ(pushes[1].chats(0).sender_handle(), "user69");
  EXPECT_EQ(pushes[1].chats_size(), 5);
  EXPECT_EQ(pushes[1].more(), 59U);
}

TEST_F(PushOnOneNode, a_device_is_skipped_only_if_it_is_still_active_after_the_message) {
  const Client page = world.connect(1, beto);
  set_active(page, true, seconds(1));
  write(ana, "seen", seconds(14));
  set_active(page, true, seconds(10));
  EXPECT_EQ(pushes.size(), 0U);
  EXPECT_EQ(pending(), 0U);

  write(ana, "the phone fell asleep", seconds(22));
  EXPECT_EQ(pushes.size(), 1U);

  set_active(page, true, seconds(1));
  write(ana, "the page is closed", seconds(2));
  EXPECT_EQ(pushes.size(), 1U);
  set_active(page, false, seconds(1));
  EXPECT_EQ(pushes.size(), 2U);
}

TEST_F(PushOnOneNode, the_end_of_a_mute_announces_nothing_old) {
  ask(beto, edit_chat, "conversation: 'ana' mute_for_s: 60");
  write(ana, "old", seconds(61));
  ask(ana, set_reaction, "conversation: 'beto' seq: 2 text: '+'");
  world.run_for(seconds(1));
  EXPECT_EQ(pushes.size(), 0U);
  write(ana, "new");
  EXPECT_EQ(pushes.size(), 1U);
}

TEST_F(PushOnOneNode, turning_do_not_disturb_off_announces_nothing_old) {
  ask(beto, set_do_not_disturb, "");
  write(ana, "old");
  ask(beto, end_do_not_disturb, "");
  ask(ana, set_reaction, "conversation: 'beto' seq: 2 text: '+'");
  world.run_for(seconds(1));
  EXPECT_EQ(pushes.size(), 0U);
  write(ana, "new");
  ASSERT_EQ(pushes.size(), 1U);
  EXPECT_EQ(pushes[0].unread(), 2U);
}

TEST_F(PushOnOneNode, a_retry_has_the_current_text_and_no_deleted_text) {
  outcome = api::PushResult::RETRY;
  write(ana, "typo");
  write(ana, "secret");
  ask(ana, edit_message, "conversation: 'beto' seq: 2 text: 'fixed'");
  ask(ana, delete_message, "conversation: 'beto' seq: 3");
  pushes.clear();
  outcome = api::PushResult::ACCEPTED;
  world.run_for(seconds(10));
  ASSERT_EQ(pushes.size(), 1U);
  EXPECT_EQ(pushes[0].chats(0).text(), "fixed");
}

TEST_F(PushOnOneNode, a_reaction_quotes_the_current_text_and_is_not_unread) {
  ask(beto, edit_message, "conversation: 'ana' seq: 1 text: 'lunch?'");
  react("no", milliseconds(10));
  react("yes");
  ASSERT_EQ(pushes.size(), 1U);
  const api::PushMessage::Chat& chat = pushes[0].chats(0);
  EXPECT_EQ(chat.kind(), api::PushMessage::REACTION);
  EXPECT_EQ(chat.sender(), "@ana");
  EXPECT_EQ(chat.text(), "yes");
  EXPECT_EQ(chat.target_seq(), 1U);
  EXPECT_EQ(chat.target_text(), "lunch?");
  EXPECT_EQ(chat.unread() + pushes[0].unread(), 0U);

  ask(ana, delete_reaction, "conversation: 'beto' seq: 1");
  world.run_for(seconds(5));
  EXPECT_EQ(pushes.size(), 1U);
  EXPECT_EQ(pending(), 0U);
}

TEST_F(PushOnOneNode, a_reaction_does_not_displace_a_message) {
  write(ana, "at noon", milliseconds(10));
  react("yes", seconds(5));
  ASSERT_EQ(pushes.size(), 1U);
  EXPECT_EQ(pushes[0].chats(0).text(), "at noon");
}

TEST_F(PushOnOneNode, a_hundred_reactions_are_combined) {
  for (int i = 1; i <= 100; ++i) react(absl::StrCat(i), milliseconds(290));
  world.run_for(seconds(4));
  EXPECT_LE(pushes.size(), 10U + 34 / 3);
  EXPECT_EQ(pushes.at(pushes.size() - 1).chats(0).text(), "100");
}

TEST_F(PushOnOneNode, a_retry_omits_a_reaction_that_was_taken_back_during_a_mute) {
  outcome = api::PushResult::REJECTED;
  react("yes");
  ask(beto, edit_chat, "conversation: 'ana' mute_for_s: 60");
  ask(ana, delete_reaction, "conversation: 'beto' seq: 1");
  world.run_for(seconds(3'700));
  EXPECT_EQ(pushes.size(), 1U);
  EXPECT_EQ(pending(), 0U);
}

TEST_F(PushOnOneNode, a_request_notifies_once_even_if_its_first_message_was_deleted) {
  const Login stranger = world.provision("carla");
  write(stranger, "oops", milliseconds(10));
  ask(stranger, delete_message, "conversation: 'beto' seq: 1");
  world.run_for(seconds(1));
  for (int i = 0; i < 4; ++i) write(stranger, "hello");
  ASSERT_EQ(pushes.size(), 1U);
  EXPECT_EQ(pushes[0].chats(0).seq(), 3U);
  EXPECT_FALSE(pushes[0].chats(0).has_text());
}

}  // namespace

}  // namespace chasqui::testing::api_test
