// Long polls and webhooks of bots on three nodes, with default limits.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/testing/api_calls.h"
#include "core/testing/town.h"
#include "proto/api.pb.h"

namespace chasqui::testing::api_test::polling_test {
namespace {

using ::testing::ElementsAre;

Login new_token(Nodes& world, const Login* issuer, UserId bot, const std::string& scopes) {
  const auto token =
      body<api::Token>(call(world, issuer, create_token, "user: 'helper' scopes: 'messages:read' " + scopes));
  return {bot, DeviceId(token.id()), absl::HexStringToBytes(token.token().substr(token.token().rfind('.') + 1)),
          "helper"};
}

std::vector<std::string> texts_of(const api::PolledEvents& page) {
  std::vector<std::string> texts;
  for (const api::WebhookEvent& item : page.items()) {
    if (item.data().type() == api::Event::MESSAGE) texts.push_back(item.data().text());
  }
  return texts;
}

class Polling : public ::testing::Test {
 protected:
  void SetUp() override {
    world_.run_for(seconds(5));
    const UserId id(body<api::Account>(call(world_, nullptr, create_bot, "handle: 'helper'")).id());
    bot_ = new_token(world_, nullptr, id, "");
  }
  void say(const std::string& text, const std::string& to = "helper") {
    EXPECT_EQ(call(world_, &town_.ana, send_message, absl::StrCat("to: '", to, "' text: '", text, "'")).code, 0U);
  }
  api::PolledEvents fetch(const std::string& fields) {
    return body<api::PolledEvents>(call(world_, &bot_, poll_events, fields));
  }
  // The answer has its call's ID once the poll has ended.
  const ApiAnswer& begin_wait(const Login& login, const std::string& fields = "") {
    const ApiAnswer& answer = world_.api_answers[start(world_, &login, poll_events, "wait_s: 60 " + fields)];
    world_.run_for(milliseconds(200));
    EXPECT_FALSE(answer.call) << answer.message;
    return answer;
  }
  static std::string cursor_of(const api::PolledEvents& page) { return "cursor: '" + page.next_cursor() + "' "; }

  Town town_;
  Nodes& world_ = town_.world;
  Login bot_;
};

TEST_F(Polling, an_idle_poll_waits_for_its_time_and_returns_an_empty_page) {
  const ApiAnswer& answer = begin_wait(bot_);
  world_.run_for(seconds(59));
  EXPECT_FALSE(answer.call);
  world_.run_for(seconds(1));
  EXPECT_EQ(body<api::PolledEvents>(answer).items_size(), 0);
}

TEST_F(Polling, an_event_arrives_before_the_index_has_it_and_stays_confirmed) {
  const ApiAnswer& answer = begin_wait(bot_);
  start(world_, &town_.ana, send_message, "to: 'helper' text: 'first'");
  for (int i = 0; i < 200 && !answer.call; ++i) world_.run_for(milliseconds(1));
  const auto page = body<api::PolledEvents>(answer);
  EXPECT_THAT(texts_of(page), ElementsAre("first"));
  EXPECT_EQ(fetch(cursor_of(page)).items_size(), 0);
  world_.run_for(seconds(1));
  EXPECT_EQ(fetch("").items_size(), 0);
}

TEST_F(Polling, a_waiting_poll_follows_its_shard_to_a_new_leader) {
  const ApiAnswer& answer = begin_wait(bot_);
  const ShardId home = shard_of(bot_.user, world_.shards());
  const std::size_t leader = world_.leader_of(home);
  if (leader == 1) {  // the poll's own node must stay
    world_.cut(1, 2);
    world_.cut(1, 3);
    world_.run_for(seconds(5));
    world_.mend(1, 2);
    world_.mend(1, 3);
  } else {
    world_.kill(leader);
  }
  world_.run_for(seconds(10));
  say("after");
  world_.run_for(seconds(2));
  EXPECT_THAT(texts_of(body<api::PolledEvents>(answer)), ElementsAre("after"));
}

TEST_F(Polling, a_node_that_restarts_while_another_is_down_still_knows_the_feature_level) {
  world_.kill(3);
  world_.kill(1);
  world_.restart(1);
  world_.run_for(seconds(15));
  say("still there?");
  EXPECT_THAT(texts_of(fetch("wait_s: 5")), ElementsAre("still there?"));
}

TEST_F(Polling, a_waiting_poll_ends_with_its_token_and_no_other_does) {
  ASSERT_EQ(call(world_, nullptr, set_admin, "user: 'ana' is_admin: true").code, 0U);
  const Login spare = new_token(world_, nullptr, bot_.user, "");
  const ApiAnswer& revoked = begin_wait(spare);
  const ApiAnswer& ended = begin_wait(new_token(world_, &town_.ana, bot_.user, "scopes: 'admin'"));
  const ApiAnswer& suspended = begin_wait(bot_);
  call(world_, nullptr, revoke_device, absl::StrCat("user: 'helper' device: ", spare.device.value()));
  world_.run_for(milliseconds(200));
  EXPECT_EQ(revoked.code, client::UNAUTHENTICATED);
  call(world_, nullptr, set_admin, "user: 'ana' is_admin: false");
  world_.run_for(seconds(3));
  EXPECT_EQ(ended.code, client::UNAUTHENTICATED);
  EXPECT_FALSE(suspended.call);
  call(world_, nullptr, suspend_user, "user: 'helper'");
  world_.run_for(milliseconds(200));
  EXPECT_EQ(suspended.code, client::UNAUTHENTICATED);
}

TEST_F(Polling, a_further_poll_ends_the_oldest_and_a_stopping_node_ends_all) {
  const ApiAnswer& oldest = begin_wait(bot_);
  for (std::uint64_t i = 1; i < Limits{}.polls_bot_max; ++i) begin_wait(bot_);
  EXPECT_FALSE(oldest.call);
  EXPECT_EQ(world_.node(1).sizes().api_requests, 0U);
  const ApiAnswer& newest = begin_wait(bot_);
  EXPECT_EQ(oldest.code, client::RESOURCE_EXHAUSTED);
  world_.input(1, Drain{});
  world_.run_for(milliseconds(10));
  EXPECT_EQ(body<api::PolledEvents>(newest).items_size(), 0);
}

TEST_F(Polling, a_busy_conversation_does_not_fill_every_page) {
  for (const char* text : {"ana", "ana", "ana"}) say(text);
  for (int i = 0; i < 3; ++i) call(world_, &town_.beto, send_message, "to: 'helper' text: 'beto'");
  world_.run_for(seconds(1));
  const api::PolledEvents first = fetch("limit: 1");
  const api::PolledEvents second = fetch(cursor_of(first) + "limit: 1");
  ASSERT_EQ(first.items_size() + second.items_size(), 2);
  EXPECT_NE(texts_of(first), texts_of(second));
}

TEST_F(Polling, a_former_member_gets_the_events_of_its_memberships_and_no_shared_history) {
  const auto created = body<api::Accepted>(call(world_, &town_.ana, create_group, "title: 'Team'"));
  const std::string id = absl::BytesToHexString(created.conversation());
  client::Payload sharing;
  sharing.set_nonce(std::string(16, 'n'));
  sharing.mutable_change()->mutable_set_permissions()->set_history_to_newcomers(true);
  client::ClientFrame frame = send(1, ConversationId::parse(created.conversation()).value_or(ConversationId()));
  frame.mutable_send()->set_payload(sharing.SerializeAsString());
  frame.mutable_send()->set_known_seq(1);
  world_.send_frame(world_.connect(1, town_.ana), frame);
  world_.run_for(seconds(1));
  for (const char* text : {"first", "second"}) {
    say("while away", id);
    call(world_, &town_.ana, add_members, "conversation: '" + id + "' users: 'helper'");
    say(text, id);
    call(world_, &town_.ana, remove_member, "conversation: '" + id + "' user: 'helper'");
  }
  world_.run_for(seconds(1));
  const auto history = body<api::EventPage>(call(world_, &bot_, list_messages, "conversation: '" + id + "'"));
  ASSERT_EQ(history.items_size(), 10);
  const api::PolledEvents first = fetch("");
  const api::PolledEvents second = fetch(cursor_of(first));
  EXPECT_THAT(texts_of(first), ElementsAre("first"));
  EXPECT_THAT(texts_of(second), ElementsAre("second"));
  EXPECT_EQ(fetch(cursor_of(second)).items_size(), 0);
}

TEST_F(Polling, a_new_event_shortens_a_long_backoff_of_a_webhook) {
  bool is_down = true;
  int delivered = 0;
  world_.on_external_work = [&](const std::string& bytes) {
    api::ExternalRequest request;
    api::ExternalResponse response;
    EXPECT_TRUE(request.ParsePartialFromString(bytes));
    if (request.has_delivery() && is_down) {
      response.set_code(client::UNAVAILABLE);
      response.set_error("down");
    } else if (request.has_delivery()) {
      ++delivered;
    }
    return response.SerializeAsString();
  };
  ASSERT_EQ(call(world_, nullptr, set_webhook, "user: 'helper' url: 'https://bot.example'").code, 0U);
  say("during the outage");
  world_.run_for(seconds(45));  // the next attempt would come after at least 63 s
  is_down = false;
  say("after the outage");
  world_.run_for(seconds(1));
  EXPECT_EQ(delivered, 2);
}

TEST(PollingLevel, polls_are_refused_while_a_node_runs_an_older_version) {
  Nodes world(3, {2}, Limits{}, {levels::newest, levels::newest, levels::grants});
  world.run_for(seconds(10));
  const UserId id(body<api::Account>(call(world, nullptr, create_bot, "handle: 'helper'")).id());
  const Login bot = new_token(world, nullptr, id, "");
  EXPECT_EQ(call(world, &bot, poll_events, "wait_s: 1").code, client::UNAVAILABLE);
}

}  // namespace
}  // namespace chasqui::testing::api_test::polling_test
