// Messages to suspended and deleted users, across upgrades, outages and leader changes.
#include <gtest/gtest.h>

#include <cstdint>
#include <string>

#include "core/base/levels.h"
#include "core/shard/records.h"
#include "core/testing/api_calls.h"
#include "core/testing/club.h"
#include "core/testing/town.h"
#include "proto/api.pb.h"

namespace chasqui::testing::leavers_test {
namespace {

using api_test::body;
using api_test::call;
using enum api::Operation;

ApiAnswer write_to(Nodes& world, const Login& sender, const Login& recipient, const std::string& key = {}) {
  const ConversationId conversation = ConversationId::direct(sender.user, recipient.user);
  return call(world, &sender, send_message, "to: '" + conversation.hex() + "' text: 'hi'", key);
}

bool is_marked(const ApiAnswer& answer) {
  return body<api::Accepted>(answer).recipient_is_suspended();
}

client::ServerFrame response_to(Nodes& world, const Client& phone, const client::ClientFrame& request) {
  world.send_frame(phone, request);
  world.run_for(seconds(1));
  for (const client::ServerFrame& frame : world.received(phone)) {
    if (frame.request_id() == request.request_id()) return frame;
  }
  return {};
}

TEST(Leavers, a_session_is_told_of_a_suspension_a_restoration_and_a_deletion) {
  Town town({4});
  Nodes& world = town.world;
  world.run_for(seconds(5));
  const Client phone = world.connect(1, town.ana);
  ASSERT_EQ(response_to(world, phone, send(1, town.both)).accepted().seq(), 1U);

  ASSERT_EQ(call(world, nullptr, suspend_user, "user: 'beto'").code, 0U);
  EXPECT_TRUE(response_to(world, phone, send(2, town.both)).accepted().recipient_is_suspended());

  ASSERT_EQ(call(world, nullptr, restore_user, "user: 'beto'").code, 0U);
  const client::Accepted restored = response_to(world, phone, send(3, town.both)).accepted();
  EXPECT_EQ(restored.seq(), 3U);
  EXPECT_FALSE(restored.recipient_is_suspended());

  ASSERT_EQ(call(world, nullptr, delete_user, "user: 'beto'").code, 0U);
  const client::Error refusal = response_to(world, phone, send(4, town.both)).error();
  EXPECT_EQ(refusal.code(), client::NOT_FOUND);
  EXPECT_EQ(refusal.details().reason(), client::ErrorDetails::ACCOUNT_DELETED);
  EXPECT_EQ(refusal.next_outbox_seq(), 5U);
}

TEST(Leavers, a_session_can_neither_add_a_deleted_user_nor_make_a_suspended_one_the_owner) {
  Town town({1});
  Nodes& world = town.world;
  const Login gone = world.provision("gone");
  world.run_for(seconds(5));
  const Client phone = world.connect(1, town.ana);
  const ConversationId club = ConversationId::group(town.ana.user, 1);
  ASSERT_EQ(response_to(world, phone, change_frame(1, club, testing::create_group("Club", {town.beto.user})))
                .accepted()
                .seq(),
            1U);
  ASSERT_EQ(call(world, nullptr, delete_user, "user: 'gone'").code, 0U);
  ASSERT_EQ(call(world, nullptr, suspend_user, "user: 'beto'").code, 0U);

  client::GroupChange addition;
  for (const UserId user : {world.provision("newcomer").user, gone.user})
    addition.mutable_add()->add_users(user.value());
  const client::Error refusal = response_to(world, phone, change_frame(2, club, addition)).error();
  EXPECT_EQ(refusal.message(), "the account of user " + std::to_string(gone.user.value()) +
                                   " is deleted: repeat the change without that user");
  EXPECT_EQ(refusal.next_outbox_seq(), 3U);

  client::GroupChange succession;
  succession.mutable_set_role()->set_user(town.beto.user.value());
  succession.mutable_set_role()->set_role(client::OWNER);
  const client::Error other = response_to(world, phone, change_frame(3, club, succession)).error();
  EXPECT_EQ(other.message(), "a suspended or deleted user cannot own a group: choose another member");
  EXPECT_FALSE(refusal.has_details() || other.has_details()) << "SEND_REJECTED would make clients hide the message";
}

TEST(Leavers, an_upgrade_flags_those_who_left_before_it) {
  Nodes world(3, {4}, Limits{}, {levels::newest, levels::newest, levels::grants});
  const Login ana = world.provision("ana");
  const Login beto = world.provision("beto");
  const Login carla = world.provision("carla");
  world.run_for(seconds(5));
  for (const Login* other : {&beto, &carla}) ASSERT_EQ(write_to(world, ana, *other).code, 0U);
  ASSERT_EQ(call(world, nullptr, suspend_user, "user: 'beto'").code, 0U);
  ASSERT_EQ(call(world, nullptr, delete_user, "user: 'carla'").code, 0U);
  EXPECT_EQ(
      call(world, nullptr, set_retention, "period_s: 8640000 erase_on_clients: true confirm_erase_on_clients: true")
          .message,
      shard::no_administration_yet);

  world.kill(3);
  ASSERT_TRUE(world.restart_as(3, levels::newest));
  world.run_for(seconds(20));
  EXPECT_TRUE(is_marked(write_to(world, ana, beto)));
  EXPECT_EQ(write_to(world, ana, carla).code, client::NOT_FOUND);
}

TEST(Leavers, a_conversation_whose_shard_was_down_is_flagged_by_the_next_leader) {
  Town town({8});
  Nodes& world = town.world;
  world.run_for(seconds(5));
  Login colleague = town.ana;
  const auto shard_of_chat = [&] {
    return shard_of(ConversationId::direct(colleague.user, town.beto.user), world.shards());
  };
  for (int i = 0; shard_of_chat() == town.of_beto; ++i) colleague = world.provision("colleague" + std::to_string(i));
  ASSERT_EQ(write_to(world, colleague, town.beto).code, 0U);
  world.run_for(seconds(2));

  world.mute(shard_of_chat(), true);
  world.run_for(seconds(5));
  ASSERT_EQ(call(world, nullptr, suspend_user, "user: 'beto'").code, 0U);
  const std::size_t leader = world.leader_of(town.of_beto);
  world.kill(leader);
  world.restart(leader);
  world.mute(shard_of_chat(), false);
  world.run_for(seconds(20));
  EXPECT_TRUE(is_marked(write_to(world, colleague, town.beto)));
}

TEST(Leavers, a_retry_keeps_the_mark_of_its_first_response) {
  Town town({2});
  Nodes& world = town.world;
  world.run_for(seconds(5));
  ASSERT_EQ(call(world, nullptr, suspend_user, "user: 'beto'").code, 0U);
  EXPECT_TRUE(is_marked(write_to(world, town.ana, town.beto, "key")));
  ASSERT_EQ(call(world, nullptr, restore_user, "user: 'beto'").code, 0U);
  EXPECT_TRUE(is_marked(write_to(world, town.ana, town.beto, "key")));
  EXPECT_FALSE(is_marked(write_to(world, town.ana, town.beto)));
}

TEST(Leavers, clients_are_told_a_cutoff_only_while_retention_erases_on_them) {
  constexpr std::int64_t period_ms = 8'640'000'000;
  Nodes world(1, {2});
  const Login ana = world.provision("ana");
  world.run_for(seconds(5));
  const Client phone = world.connect(1, ana);
  std::uint64_t request_id = 1'000;
  const auto cutoff_after = [&](const std::string& setting) {
    EXPECT_EQ(call(world, nullptr, set_retention, setting).message, "");
    world.run_for(seconds(1));
    client::ClientFrame ping;
    ping.set_request_id(++request_id);
    ping.mutable_ping();
    return response_to(world, phone, ping).pong().erase_before_ms();
  };
  EXPECT_EQ(cutoff_after("period_s: 8640000"), 0);
  const std::int64_t earliest_ms = world.now().wall.ms - period_ms - 1'000;
  const std::int64_t cutoff_ms =
      cutoff_after("period_s: 8640000 erase_on_clients: true confirm_erase_on_clients: true");
  EXPECT_GE(cutoff_ms, earliest_ms);
  EXPECT_LE(cutoff_ms, world.now().wall.ms - period_ms);
  EXPECT_EQ(cutoff_after("period_s: 0"), 0);
}

}  // namespace
}  // namespace chasqui::testing::leavers_test
