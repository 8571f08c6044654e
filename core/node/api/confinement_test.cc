// Confined applications on three nodes with an added cell. sim/spec/ checks the rules against random histories.
#include <gtest/gtest.h>

#include <set>
#include <string>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/testing/api_calls.h"
#include "core/testing/town.h"
#include "proto/api.pb.h"

namespace chasqui::testing::api_test::confinement_test {
namespace {

using client::ServerFrame;

Limits small_quotas() {
  Limits limits = Limits::bench();
  limits.signup_application_burst = 3;
  limits.upload_guest_burst_mib = 4;
  limits.upload_application_burst_mib = 6;
  limits.signup_application_refill_ms = limits.upload_guest_refill_ms = limits.upload_application_refill_ms = 3'600'000;
  return limits;
}

struct Confinement : ::testing::Test {
  Confinement() {
    world.run_for(seconds(8));
    ana = world.provision("ana");
    beto = world.provision("beto");
    const auto bot = body<api::Account>(call(world, nullptr, create_bot, "handle: 'shop'"));
    const char* wanted = "user: 'shop' scopes: ['embed', 'groups', 'guests'] confine: true";
    shop = login_with(bot.id(), body<api::Token>(call(world, nullptr, create_token, wanted)).token());
    peer::MapWish wish;
    wish.mutable_add_cell()->set_number(1);
    wish.mutable_add_cell()->set_shards(2);
    EXPECT_EQ(world.wish(1, wish).code, 0U);
    world.run_for(seconds(15));
    guest = new_guest("1");
  }

  Login new_guest(const std::string& id) {
    const auto issued = body<api::EmbeddedLogin>(call(world, &shop, log_in_embedded, "external_id: '" + id + "'"));
    return login_with(issued.user(), issued.token());
  }

  Client connect() {
    const Client session = world.connect(2, guest, Version(), ++last_id);
    world.run_for(milliseconds(200));
    return session;
  }

  // Returns an empty frame if there is no response.
  ServerFrame ask(const Client& session, client::ClientFrame frame) {
    frame.set_request_id(++last_id);
    world.send_frame(session, frame);
    world.run_for(milliseconds(500));
    const auto found = std::ranges::find(world.received(session), last_id, &ServerFrame::request_id);
    return found == world.received(session).end() ? ServerFrame() : *found;
  }

  Nodes world{3, {4}, small_quotas()};
  Login ana;
  Login beto;
  Login shop;
  Login guest;
  std::uint64_t last_id = 1'000;
};

// A route or request that is added later appears in neither list.
TEST_F(Confinement, denies_every_route_but_these) {
  std::set<std::string> passed;
  for (const api::Route& route : api::routes()) {
    if (!route.needs_token()) continue;
    ApiCall input{
        CallId(++last_id), {}, static_cast<std::uint8_t>(route.operation), nullptr, proof_of(guest), false, "", ""};
    input.part = ApiCall::Part::Headers;
    world.input(3, input);
    world.run_for(milliseconds(100));
    if (world.api_answers.at(input.call).code != client::PERMISSION_DENIED) passed.emplace(route.name);
  }
  EXPECT_EQ(
      absl::StrJoin(passed, " "),
      "accept_chat block_user clear_chat count_reactions count_votes create_report decline_invitation "
      "delete_chat delete_message delete_push delete_quiet_hours delete_reaction delete_vote edit_chat "
      "edit_message end_do_not_disturb get_chat get_conversation get_do_not_disturb get_group get_me get_message "
      "get_profile get_push get_receipts join_group list_conversations list_messages log_out mark_read "
      "preview_group remove_member search_messages send_message send_poll set_do_not_disturb set_push set_quiet_hours "
      "set_reaction set_vote star_message test_push unblock_user unstar_message");
}

TEST_F(Confinement, denies_every_request_but_these) {
  const Client session = connect();
  const auto& bodies = *client::ClientFrame::descriptor()->FindOneofByName("body");
  std::set<std::string> passed;
  for (int i = 0; i < bodies.field_count(); ++i) {
    client::ClientFrame frame;
    client::ClientFrame::GetReflection()->MutableMessage(&frame, bodies.field(i));
    if (frame.has_hello() || frame.has_logout()) continue;
    if (ask(session, frame).error().details().reason() != client::ErrorDetails::CONFINED)
      passed.insert(bodies.field(i)->name());
  }
  EXPECT_EQ(
      absl::StrJoin(passed, " "),
      "ack ask_devices ask_hidden ask_receipts attention change_chat decline_invitation describe_group "
      "end_device get_settings "
      "hide history lookup marks ping preview_group renew_device search send set_gate set_privacy sync typing watch");
}

TEST_F(Confinement, an_admin_does_not_learn_who_asks_to_join) {
  std::vector<std::string> senders;
  world.on_external_work = [&senders](const std::string& bytes) {
    api::ExternalRequest request;
    EXPECT_TRUE(request.ParsePartialFromString(bytes));
    for (const auto& chat : request.push().message().chats()) senders.push_back(chat.sender());
    api::ExternalResponse response;
    response.set_public_key("key");
    response.mutable_push()->set_outcome(api::PushResult::ACCEPTED);
    return response.SerializePartialAsString();
  };
  const std::string user = absl::StrCat("'id:", guest.user.value(), "'");
  const auto created =
      body<api::Accepted>(call(world, &shop, create_group, "title: 'Help' members: 'ana' members: " + user));
  const std::string group = absl::StrCat("conversation: '", absl::BytesToHexString(created.conversation()), "' ");
  ASSERT_EQ(call(world, &shop, set_member_role, group + "role: ADMIN user: " + user).code, 0U);
  const auto link = body<api::GroupLink>(call(world, &shop, create_group_link, group + "asks_approval: true"));
  world.run_for(seconds(5));
  ASSERT_EQ(call(world, &guest, set_push, "endpoint: 'https://push.example/1' keys { p256dh: 'p' auth: 'a' }").code,
            0U);

  EXPECT_EQ(call(world, &beto, join_group, absl::StrCat(group, "secret: '", absl::CEscape(link.secret()), "'")).code,
            client::FAILED_PRECONDITION);
  world.run_for(seconds(15));
  EXPECT_EQ(senders, std::vector<std::string>());
  const auto chats = body<api::ConversationPage>(call(world, &guest, list_conversations, ""));
  EXPECT_FALSE(chats.items(0).has_join_request_count());

  const std::string message = absl::StrCat("text: 'hello' to: '", absl::BytesToHexString(created.conversation()), "'");
  ASSERT_EQ(call(world, &ana, send_message, message).code, 0U);
  world.run_for(seconds(15));
  EXPECT_EQ(senders, std::vector<std::string>{"@ana"}) << "messages still notify";
}

TEST_F(Confinement, an_outsider_looks_like_nobody_until_they_share_a_group) {
  const Client session = connect();
  const auto look_up = [&](const char* handle) {
    client::ClientFrame frame;
    frame.mutable_lookup()->set_handle(handle);
    return ask(session, frame);
  };
  EXPECT_EQ(look_up("ana").error().DebugString(), look_up("nobody").error().DebugString());
  ASSERT_EQ(
      call(world, &shop, create_group, absl::StrCat("title: 'Help' members: ['ana', 'id:", guest.user.value(), "']"))
          .code,
      0U);
  EXPECT_EQ(look_up("ana").profile().handle(), "ana");
  EXPECT_EQ(look_up("beto").error().code(), client::NOT_FOUND);
}

TEST_F(Confinement, a_guest_with_many_groups_finds_the_members_of_each_and_nobody_else) {
  const auto add_group = [&](const std::string& member) {
    const std::string wanted = absl::StrCat("title: 'Order' members: ['", member, "']");
    const auto created = body<api::Accepted>(call(world, &shop, create_group, wanted));
    return created.conversation();
  };
  const std::string own = absl::StrCat("id:", guest.user.value());
  const auto finds = [&](const std::string& handle) {
    return call(world, &guest, get_profile, "user: '" + handle + "'").code == 0;
  };
  for (int i = 0; i < 4; ++i) {
    const std::string handle = absl::StrCat("buyer", i);
    world.provision(handle);
    add_group(absl::StrCat(handle, "', '", own));
    for (int j = 0; j < 40; ++j) add_group(handle);
    for (int j = 0; j < 20; ++j) add_group(own);
  }
  for (int i = 0; i < 70; ++i) add_group("beto");
  world.run_for(seconds(2));
  for (int i = 0; i < 4; ++i) EXPECT_TRUE(finds(absl::StrCat("buyer", i))) << i;
  EXPECT_FALSE(finds("beto"));
  EXPECT_FALSE(finds("ana"));
}

TEST_F(Confinement, a_refused_send_leaves_no_gap_before_a_reply) {
  const Client session = connect();
  const ConversationId chat = ConversationId::direct(guest.user, ana.user);
  EXPECT_EQ(ask(session, send(1, chat)).error().details().reason(), client::ErrorDetails::CONFINED);
  EXPECT_EQ(body<api::ConversationPage>(call(world, &ana, list_conversations, "")).items_size(), 0);
  ASSERT_EQ(call(world, &ana, send_message, "text: 'hi' to: '" + chat.hex() + "'").code, 0U);
  EXPECT_EQ(ask(session, send(2, chat)).accepted().seq(), 2U);
}

TEST_F(Confinement, applies_to_open_sessions_and_to_chats_that_a_guest_began_with_a_bot) {
  const auto bot = body<api::Account>(call(world, nullptr, create_bot, "handle: 'deployer'"));
  const Login deployer = login_with(
      bot.id(),
      body<api::Token>(call(world, nullptr, create_token, "user: 'deployer' scopes: 'messages:write'")).token());
  const ConversationId chat = ConversationId::direct(guest.user, deployer.user);
  ASSERT_EQ(call(world, nullptr, set_confinement, "user: 'shop' is_confined: false").code, 0U);
  const Client open = connect();
  EXPECT_EQ(ask(open, send(1, chat)).accepted().seq(), 1U);
  ASSERT_EQ(call(world, &deployer, send_message, "text: 'done' to: '" + chat.hex() + "'").code, 0U);

  ASSERT_EQ(call(world, nullptr, set_confinement, "user: 'shop' is_confined: true").code, 0U);
  world.run_for(seconds(3));
  EXPECT_TRUE(world.closed(open));
  const Client confined = connect();
  EXPECT_EQ(ask(confined, send(1, chat)).accepted().seq(), 1U) << "a retry gets its first result";
  EXPECT_EQ(ask(confined, send(2, chat)).error().details().reason(), client::ErrorDetails::CONFINED);
}

TEST_F(Confinement, no_request_is_served_between_registration_and_the_response_to_hello) {
  const ConversationId chat = ConversationId::direct(guest.user, ana.user);
  for (std::int64_t delay_us = 0; delay_us < 8'000; delay_us += 100) {
    const Client session = world.open(1 + (last_id % 3));
    world.send_frame(session, hello_of(guest, Version(), ++last_id));
    world.run_for(Duration{delay_us * 1'000});
    EXPECT_FALSE(ask(session, send(1, chat)).has_accepted());
  }
}

TEST_F(Confinement, refuses_an_upload_for_an_outsider) {
  EXPECT_EQ(world.call(1, guest, UploadCall{ConversationId::direct(guest.user, ana.user), 100}).code,
            client::PERMISSION_DENIED);
}

TEST_F(Confinement, an_application_lifts_only_its_own_suspension) {
  const std::string user = absl::StrCat("user: 'id:", guest.user.value(), "'");
  EXPECT_EQ(call(world, &shop, suspend_guest, user).code, 0U);
  EXPECT_EQ(call(world, &shop, restore_guest, user).code, 0U);
  ASSERT_EQ(call(world, nullptr, suspend_user, user).code, 0U);
  EXPECT_EQ(call(world, &shop, suspend_guest, user).code, 0U);
  EXPECT_EQ(call(world, &shop, log_out_guest, user).code, 0U);
  EXPECT_EQ(call(world, &shop, restore_guest, user).code, client::PERMISSION_DENIED);
  EXPECT_EQ(call(world, &shop, delete_guest, user).code, client::PERMISSION_DENIED);
}

TEST_F(Confinement, quotas_hold_across_nodes) {
  const Login second = new_guest("2");
  new_guest("3");
  EXPECT_EQ(call(world, &shop, log_in_embedded, "external_id: '4'").code, client::RESOURCE_EXHAUSTED);
  EXPECT_EQ(new_guest("1").user, guest.user);

  const auto upload = [&](std::size_t node, const Login& by, std::uint64_t mib) {
    return world.call(node, by, UploadCall{ConversationId::direct(by.user, shop.user), (mib << 20) - 1}).code;
  };
  EXPECT_EQ(upload(1, guest, 5), client::OUT_OF_RANGE);
  EXPECT_EQ(upload(1, guest, 4), client::OK);
  EXPECT_EQ(upload(2, guest, 1), client::RESOURCE_EXHAUSTED);
  EXPECT_EQ(upload(3, second, 3), client::RESOURCE_EXHAUSTED);
  EXPECT_EQ(upload(3, second, 2), client::OK);
}

TEST_F(Confinement, unused_logins_are_replaced_before_a_connected_one) {
  const Client session = connect();
  for (int i = 0; i < 12; ++i) new_guest("1");
  world.run_for(seconds(5));
  EXPECT_FALSE(world.closed(session));
}

TEST(ConfinementUpgrade, waits_for_all_nodes_and_leaves_older_applications_open) {
  Nodes world(3, {2}, Limits{}, {levels::newest, levels::newest, levels::calls});
  world.run_for(seconds(8));
  const auto bot = body<api::Account>(call(world, nullptr, create_bot, "handle: 'shop'"));
  const auto token_of = [&world](const std::string& user) {
    return body<api::Token>(call(world, nullptr, create_token, "scopes: 'embed' user: '" + user + "'"));
  };
  const Login shop = login_with(bot.id(), token_of("shop").token());
  const auto issued = body<api::EmbeddedLogin>(call(world, &shop, log_in_embedded, "external_id: '1'"));
  const Client session = world.connect(2, login_with(issued.user(), issued.token()));
  EXPECT_EQ(call(world, nullptr, create_token, "user: 'shop' scopes: 'embed' confine: true").code, client::UNAVAILABLE);
  EXPECT_EQ(call(world, nullptr, create_token, "user: 'shop' scopes: 'guests'").code, client::UNAVAILABLE);
  EXPECT_EQ(call(world, nullptr, set_confinement, "user: 'shop' is_confined: true").code, client::UNAVAILABLE);
  world.run_for(seconds(5));
  EXPECT_FALSE(world.closed(session));

  AccountPolicy policy;
  policy.confine_applications = true;
  world.set_account_policy(policy);
  for (const std::size_t node : {1U, 3U}) {
    world.kill(node);
    ASSERT_TRUE(world.restart_as(node, levels::newest));
    world.run_for(seconds(15));
  }
  EXPECT_TRUE(world.closed(session)) << "a later confinement would not reach it";
  EXPECT_FALSE(token_of("shop").is_confined());
  ASSERT_EQ(call(world, nullptr, create_bot, "handle: 'kiosk'").code, 0U);
  EXPECT_TRUE(token_of("kiosk").is_confined());
}

}  // namespace
}  // namespace chasqui::testing::api_test::confinement_test
