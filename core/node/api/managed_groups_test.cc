// Administered groups where real processes cannot easily go: shards that are down, mixed versions and races.
#include <gtest/gtest.h>

#include <map>
#include <string>

#include "absl/strings/str_cat.h"
#include "core/shard/records.h"
#include "core/testing/api_calls.h"
#include "core/testing/club.h"
#include "core/testing/town.h"
#include "proto/api.pb.h"

namespace chasqui::testing::managed_groups_test {
namespace {

using api::Operation;
using api_test::body;
using api_test::call;
using Roles = std::map<std::string, api::Role>;

ConversationId found_group(Nodes& world, const Login& owner, const std::string& members = "") {
  const auto created = body<api::Accepted>(call(world, &owner, Operation::create_group, "title: 'Team' " + members));
  return ConversationId::parse(created.conversation()).value_or(ConversationId());
}

std::string named(const ConversationId& group, const std::string& more = "") {
  return absl::StrCat("conversation: '", group.hex(), "' ", more);
}

Roles roles_in(Nodes& world, const ConversationId& group) {
  Roles roles;
  const auto described = body<api::ManagedGroup>(call(world, nullptr, Operation::get_managed_group, named(group)));
  for (const api::Member& member : described.members()) roles[member.user().handle()] = member.role();
  return roles;
}

TEST(GroupAdministration, a_group_from_before_the_upgrade_is_listed_and_can_be_changed_after_it) {
  Nodes world(3, {2}, Limits{}, {levels::newest, levels::newest, levels::grants});
  const Login ana = world.provision("ana");
  (void)world.provision("beto");
  world.run_for(seconds(5));
  const ConversationId team = found_group(world, ana);
  EXPECT_EQ(call(world, nullptr, Operation::add_managed_members, named(team, "users: 'beto'")).message,
            shard::no_administration_yet);
  EXPECT_EQ(call(world, nullptr, Operation::set_default_group, named(team)).code, client::UNAVAILABLE);
  world.kill(3);
  ASSERT_TRUE(world.restart_as(3, levels::newest));
  world.run_for(seconds(15));
  const auto page = body<api::ManagedGroupPage>(call(world, nullptr, Operation::list_managed_groups, ""));
  ASSERT_EQ(page.items_size(), 1);
  EXPECT_EQ(page.items(0).id(), team.str());
  EXPECT_EQ(call(world, nullptr, Operation::add_managed_members, named(team, "users: 'beto'")).code, 0U);
  EXPECT_EQ(roles_in(world, team), (Roles{{"ana", api::OWNER}, {"beto", api::MEMBER}}));
}

TEST(GroupAdministration, an_outage_and_a_crash_only_delay_the_default_groups) {
  Town town({8});
  Nodes& world = town.world;
  world.run_for(seconds(5));
  const ConversationId team = found_group(world, town.ana);
  ASSERT_EQ(call(world, nullptr, Operation::set_default_group, named(team)).code, 0U);
  const ShardId down = shard_of(team, world.shards());
  std::string handle = "carla";
  while (shard_of_handle(handle, world.shards()) == down) handle += 'a';
  world.mute(down, true);
  world.run_for(seconds(5));
  ASSERT_EQ(call(world, nullptr, Operation::create_user, "handle: '" + handle + "'").code, 0U);
  world.run_for(seconds(10));
  const std::size_t leader = world.leader_of(shard_of_handle(handle, world.shards()));
  world.kill(leader);
  world.restart(leader);
  world.mute(down, false);
  world.run_for(seconds(30));
  EXPECT_EQ(roles_in(world, team), (Roles{{"ana", api::OWNER}, {handle, api::MEMBER}}));
}

void leave_one_after_the_other(std::int64_t delay_ms) {
  Town town({2});
  Nodes& world = town.world;
  world.run_for(seconds(5));
  ASSERT_EQ(call(world, nullptr, Operation::create_bot, "handle: 'alerts'").code, 0U);
  const Login carla = world.provision("carla");
  const ConversationId team = found_group(world, town.ana, "members: 'alerts'");
  ASSERT_EQ(call(world, &town.ana, Operation::add_members, named(team, "users: 'beto'")).code, 0U);
  ASSERT_EQ(call(world, &town.ana, Operation::add_members, named(team, "users: 'carla'")).code, 0U);
  const Client ana = world.connect(1, town.ana);
  const Client beto = world.connect(1, town.beto);
  client::GroupChange leave;
  leave.mutable_leave();
  world.send_frame(ana, change_frame(1, team, leave));
  world.run_for(milliseconds(delay_ms));
  world.send_frame(beto, change_frame(1, team, leave));
  world.run_for(seconds(2));
  world.send_frame(ana, change_frame(1, team, leave));  // a client repeats a request that was ABORTED
  world.send_frame(beto, change_frame(1, team, leave));
  world.run_for(seconds(2));
  EXPECT_EQ(roles_in(world, team), (Roles{{"alerts", api::MEMBER}, {"carla", api::OWNER}}));
  EXPECT_EQ(call(world, &carla, Operation::remove_member, named(team, "user: 'alerts'")).code, 0U);
}

// At some of these delays, the leader takes the heir's request before it has applied the owner's.
TEST(GroupAdministration, a_person_inherits_even_if_the_first_heir_leaves_at_the_same_time) {
  for (std::int64_t delay_ms = 0; delay_ms < 8; ++delay_ms) {
    SCOPED_TRACE(delay_ms);
    leave_one_after_the_other(delay_ms);
  }
}

TEST(GroupAdministration, a_rule_whose_write_times_out_is_audited_once) {
  Nodes world(1, {1});
  const Login ana = world.provision("ana");
  world.run_for(seconds(5));
  const ConversationId team = found_group(world, ana);
  ASSERT_EQ(call(world, nullptr, Operation::set_default_group, named(team)).code, 0U);
  world.hold_syncs(1, true);
  const CallId unset = api_test::start(world, nullptr, Operation::unset_default_group, named(team));
  world.run_for(limit_ms(Limits{}.deadline_ms_max + 100));
  world.hold_syncs(1, false);
  world.run_for(seconds(3));
  EXPECT_EQ(world.api_answers.at(unset).code, 0U);
  const auto log = body<api::AuditPage>(call(world, nullptr, Operation::list_audit, "action: 'group.default'"));
  EXPECT_EQ(log.items_size(), 2);
}

TEST(GroupAdministration, a_full_default_group_is_reported) {
  Nodes world(1, {1}, Limits::bench());
  const Login ana = world.provision("ana");
  world.run_for(seconds(5));
  const ConversationId team = found_group(world, ana);
  std::string users;
  for (std::uint64_t i = 1; i < bounds::group_members_max; ++i)
    absl::StrAppend(&users, "users: 'id:", world.provision(absl::StrCat("user", i)).user.value(), "' ");
  ASSERT_EQ(call(world, nullptr, Operation::add_managed_members, named(team, users)).code, 0U);
  ASSERT_EQ(call(world, nullptr, Operation::set_default_group, named(team)).code, 0U);
  (void)world.provision("late");
  world.run_for(seconds(2));
  const auto log = body<api::AuditPage>(call(world, nullptr, Operation::list_audit, "action: 'group.add_failed'"));
  ASSERT_EQ(log.items_size(), 1);
  EXPECT_EQ(log.items(0).detail(), "late (default group): the group is full at 1024 members");
  EXPECT_TRUE(body<api::ManagedGroup>(call(world, nullptr, Operation::get_managed_group, named(team))).is_full());
  EXPECT_EQ(call(world, nullptr, Operation::add_managed_members, named(team, "users: 'late'")).code,
            client::FAILED_PRECONDITION);
}

}  // namespace
}  // namespace chasqui::testing::managed_groups_test
