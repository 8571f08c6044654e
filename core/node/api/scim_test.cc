// SCIM under races, crashes and an unfinished upgrade. tests/api/scim_test.ts has the protocol.

#include <algorithm>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/shard/records.h"
#include "core/testing/api_calls.h"
#include "proto/api.pb.h"

namespace chasqui::testing::api_test::scim_test {
namespace {

Login create_client(Nodes& world) {
  const auto bot = body<api::Account>(call(world, nullptr, create_bot, "handle: 'directory'"));
  const auto token = body<api::Token>(call(world, nullptr, create_token, "user: 'directory' scopes: 'scim'"));
  Login login;
  login.user = UserId(bot.id());
  login.device = DeviceId(token.id());
  login.secret = absl::HexStringToBytes(token.token().substr(token.token().rfind('.') + 1));
  return login;
}

std::string person(const std::string& user_name, const std::string& external_id) {
  return absl::StrCat("attributes {user_name: '", user_name, "' external_id: '", external_id, "'}");
}

std::uint32_t count_users(Nodes& world, const Login& directory) {
  return body<api::ScimUserPage>(call(world, &directory, list_scim_users, "")).total();
}

TEST(Scim, of_two_people_with_one_user_name_exactly_one_is_created) {
  Nodes world(3, {8}, Limits::bench());
  world.run_for(seconds(15));
  const Login directory = create_client(world);
  constexpr std::uint32_t races = 12;
  for (std::uint32_t race = 0; race < races; ++race) {
    const std::string name = absl::StrCat("staff", race);
    const CallId first = start(world, &directory, create_scim_user, person(name, name + "a"));
    world.run_for(milliseconds(std::int64_t{race} * 3));
    const CallId second = start(world, &directory, create_scim_user, person(name, name + "b"));
    world.run_for(seconds(2));
    const std::uint32_t one = world.api_answers[first].code;
    const std::uint32_t other = world.api_answers[second].code;
    EXPECT_EQ(std::min(one, other), client::OK) << race;
    EXPECT_EQ(std::max(one, other), client::ALREADY_EXISTS) << race;
  }
  EXPECT_EQ(count_users(world, directory), races);
}

TEST(Scim, a_creation_that_a_crash_interrupted_can_be_repeated) {
  Nodes world(3, {8}, Limits::bench());
  world.run_for(seconds(15));
  const Login directory = create_client(world);
  constexpr std::uint32_t crashes = 6;
  for (std::uint32_t crash = 0; crash < crashes; ++crash) {
    const std::string name = absl::StrCat("staff", crash);
    start(world, &directory, create_scim_user, person(name, name));
    world.run_for(milliseconds(std::int64_t{crash} * 6));
    world.kill(1);
    world.restart(1);
    world.run_for(seconds(15));
    const std::uint32_t code = call(world, &directory, create_scim_user, person(name, name)).code;
    EXPECT_TRUE(code == client::OK || code == client::ALREADY_EXISTS) << crash;
    EXPECT_EQ(count_users(world, directory), crash + 1);
  }
}

TEST(Scim, tokens_and_assignments_wait_for_the_last_node) {
  Nodes world(3, {2}, Limits::bench(), {levels::newest, levels::newest, levels::grants});
  world.run_for(seconds(15));
  world.provision("ana");
  ASSERT_EQ(call(world, nullptr, create_bot, "handle: 'directory'").message, "");
  const std::string token = "user: 'directory' scopes: 'scim'";
  const std::string assignment = "user: 'ana' bot: 'directory' external_id: '7'";
  EXPECT_EQ(call(world, nullptr, create_token, token).message, shard::no_administration_yet);
  EXPECT_EQ(call(world, nullptr, assign_scim, assignment).message, shard::no_administration_yet);
  world.kill(3);
  ASSERT_TRUE(world.restart_as(3, levels::newest));
  world.run_for(seconds(15));
  EXPECT_EQ(call(world, nullptr, create_token, token).message, "");
  EXPECT_EQ(call(world, nullptr, assign_scim, assignment).message, "");
}

}  // namespace
}  // namespace chasqui::testing::api_test::scim_test
