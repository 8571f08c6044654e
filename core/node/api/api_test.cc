// The HTTP API where real processes cannot easily go: single shards that are down, mixed versions and long waits.
#include <gtest/gtest.h>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/api/routes.h"
#include "core/shard/records.h"
#include "core/testing/api_calls.h"
#include "core/testing/town.h"
#include "proto/api.pb.h"

namespace chasqui::testing::api_test {
namespace {

// Returns the field that names the group in a request.
std::string new_group(Nodes& world, const Login& owner, const std::string& member) {
  const auto created =
      body<api::Accepted>(call(world, &owner, create_group, "title: 'Team' members: '" + member + "'"));
  return "conversation: '" + absl::BytesToHexString(created.conversation()) + "'";
}

TEST(Api, chat_and_suspension_need_only_the_shards_of_the_people_involved) {
  Town town({8});
  Nodes& world = town.world;
  world.run_for(seconds(5));
  ASSERT_EQ(call(world, nullptr, set_admin, "user: 'ana' is_admin: true").code, 0U);
  ASSERT_EQ(call(world, nullptr, set_retention, "period_s: 86400").code, 0U);
  for (ShardId shard; shard.value() < 8; shard = shard.next()) {
    world.mute(shard,
               shard != town.of_both && shard != town.of_beto && shard != shard_of(town.ana.user, world.shards()));
  }
  world.run_for(seconds(5));
  EXPECT_EQ(call(world, &town.ana, list_audit, "").code, client::UNAVAILABLE);

  const Client phone = world.connect(2, town.beto);
  EXPECT_EQ(body<api::Accepted>(call(world, &town.ana, send_message, "to: 'beto' text: 'hi'")).seq(), 1U);
  world.run_for(seconds(1));
  EXPECT_EQ(town.head(phone), 1U);
  EXPECT_EQ(call(world, &town.ana, suspend_user, "user: 'beto'").code, 0U);
  world.run_for(milliseconds(10));
  EXPECT_TRUE(world.closed(phone));
}

TEST(Api, requests_for_a_shard_that_is_down_leave_room_for_the_others) {
  Town town({8});
  ASSERT_NE(town.of_beto, shard_of(town.ana.user, town.world.shards()));
  town.world.mute(town.of_beto, true);
  town.world.run_for(seconds(5));
  for (std::uint64_t i = 0; i < Limits{}.calls_max; ++i) {
    start(town.world, &town.beto, get_me, "");
    town.world.run_for(milliseconds(1));
  }
  EXPECT_EQ(call(town.world, &town.ana, get_me, "").code, 0U);
  std::uint64_t waiting = 0;
  for (std::size_t node = 1; node <= 3; ++node) waiting += town.world.node(node).sizes().api_requests;
  EXPECT_GT(waiting, 0U);
  EXPECT_LT(waiting, Limits{}.calls_max);
}

TEST(Api, changes_nothing_while_a_node_runs_an_older_version) {
  Nodes world(3, {2}, Limits{}, {levels::newest, levels::newest, levels::moves});
  const Login ana = world.provision("ana");
  world.run_for(seconds(5));
  EXPECT_EQ(call(world, &ana, send_message, "to: 'ana' text: 'hi'").message, shard::no_administration_yet);
  EXPECT_EQ(call(world, nullptr, suspend_user, "user: 'ana'").code, client::UNAVAILABLE);
  world.kill(3);
  ASSERT_TRUE(world.restart_as(3, levels::newest));
  world.run_for(seconds(15));
  EXPECT_EQ(body<api::Accepted>(call(world, &ana, send_message, "to: 'ana' text: 'hi'")).seq(), 1U);
}

TEST(Api, an_invitation_has_an_issuer_only_when_every_node_would_end_it) {
  Nodes world(3, {2}, Limits{}, {levels::newest, levels::newest, levels::administration});
  const Login ana = world.provision("ana");
  world.run_for(seconds(5));
  ASSERT_EQ(call(world, nullptr, set_admin, "user: 'ana' is_admin: true").code, 0U);
  const auto early = body<api::Invitation>(call(world, &ana, create_invitation, ""));
  EXPECT_FALSE(early.has_issuer());
  const std::string grant = "id: 'invitation." + absl::BytesToHexString(early.id()) + "'";
  EXPECT_EQ(call(world, &ana, keep_grant, grant).code, client::UNAVAILABLE);
  world.kill(3);
  ASSERT_TRUE(world.restart_as(3, levels::newest));
  world.run_for(seconds(15));
  EXPECT_EQ(body<api::Invitation>(call(world, &ana, create_invitation, "")).issuer().handle(), "ana");
  EXPECT_TRUE(body<api::Grant>(call(world, &ana, keep_grant, grant)).ends_with_issuer());
}

TEST(Api, the_core_serves_no_cluster_operation_even_to_an_administrator) {
  Nodes world(1, {1});
  const Login ana = world.provision("ana");
  world.run_for(seconds(5));
  ASSERT_EQ(call(world, nullptr, set_admin, "user: 'ana' is_admin: true").code, 0U);
  EXPECT_EQ(call(world, &ana, drain_node, "node: 1").code, client::PERMISSION_DENIED);
  EXPECT_EQ(call(world, nullptr, drain_node, "node: 1").code, client::UNIMPLEMENTED);
}

TEST(Api, an_idempotency_key_lasts_a_day_and_is_then_removed) {
  Nodes world(1, {1});
  const Login ana = world.provision("ana");
  const auto send_again = [&] {
    return body<api::Accepted>(call(world, &ana, send_message, "to: 'ana' text: 'hi'", "key")).seq();
  };
  EXPECT_EQ(send_again(), 1U);
  world.run_for(seconds(std::int64_t{25} * 3'600));
  EXPECT_EQ(send_again(), 1U);
  world.run_for(seconds(std::int64_t{6} * 3'600));
  EXPECT_EQ(send_again(), 2U);
}

TEST(Api, pages_are_full_and_ordered_even_if_one_shard_has_most_rows) {
  Town town({8});
  town.world.run_for(seconds(5));
  for (int i = 0; i < 45; ++i)
    call(town.world, nullptr, suspend_user,
         absl::StrCat("user: '", i % 9 == 0 ? "ana" : "beto", "' reason: '", i, "'"));
  int expected = 45;
  std::string cursor;
  for (const int size : {20, 20, 5}) {
    const auto page = body<api::AuditPage>(call(town.world, nullptr, list_audit, "limit: 20 cursor: '" + cursor + "'"));
    ASSERT_EQ(page.items_size(), size);
    for (const api::AuditEntry& entry : page.items()) EXPECT_EQ(entry.detail(), absl::StrCat(--expected));
    cursor = page.next_cursor();
  }
  EXPECT_EQ(cursor, "");
}

TEST(Api, a_deleted_owners_group_passes_to_a_person_before_a_bot) {
  Town town({2});
  Nodes& world = town.world;
  world.run_for(seconds(5));
  ASSERT_EQ(call(world, nullptr, create_bot, "handle: 'alerts'").code, 0U);
  const std::string group = new_group(world, town.ana, "alerts");
  ASSERT_EQ(call(world, &town.ana, add_members, group + " users: 'beto'").code, 0U);
  ASSERT_EQ(call(world, nullptr, delete_user, "user: 'ana'").code, 0U);
  world.run_for(seconds(2));
  const auto after = body<api::Group>(call(world, &town.beto, get_group, group));
  ASSERT_EQ(after.members_size(), 2);
  for (const api::Member& member : after.members())
    EXPECT_EQ(member.role(), member.user().is_bot() ? api::MEMBER : api::OWNER);
}

TEST(Api, deleting_an_account_again_removes_it_from_the_groups_that_an_older_version_left_it_in) {
  Town town({1});
  Nodes& world = town.world;
  world.run_for(seconds(5));
  const std::string group = new_group(world, town.ana, "beto");
  world.run_for(seconds(2));
  log::Command deletion;
  deletion.mutable_delete_account()->set_user(town.ana.user.value());
  peer::PeerFrame frame;
  peer::Ask& ask = *frame.mutable_asks()->add_asks();
  ask.set_deadline_ms(1'000);
  ask.set_command(deletion.SerializeAsString());
  const std::size_t leader = world.leader_of(ShardId());
  world.input(leader, PeerFrame{NodeId(town.other_than(leader)), frame.SerializeAsString()});
  world.run_for(seconds(2));
  ASSERT_EQ(call(world, nullptr, get_user, "user: 'ana'").code, client::NOT_FOUND);
  ASSERT_EQ(body<api::Group>(call(world, &town.beto, get_group, group)).members_size(), 2);

  EXPECT_EQ(call(world, nullptr, delete_user, "user: 'ana'").code, 0U);
  world.run_for(seconds(2));
  const auto after = body<api::Group>(call(world, &town.beto, get_group, group));
  ASSERT_EQ(after.members_size(), 1);
  EXPECT_EQ(after.members(0).role(), api::OWNER);
  EXPECT_EQ(call(world, nullptr, delete_user, "user: 'ana'").code, client::NOT_FOUND);
}

}  // namespace

}  // namespace chasqui::testing::api_test
