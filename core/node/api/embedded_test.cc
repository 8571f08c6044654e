// Embedded logins in a cluster: mixed versions, and the check of the application's token on another shard.
#include <gtest/gtest.h>

#include "absl/strings/escaping.h"
#include "core/shard/embedded.h"
#include "core/testing/api_calls.h"
#include "proto/api.pb.h"

namespace chasqui::testing::api_test::embedded_test {
namespace {

TEST(Embedded, the_scope_waits_until_every_node_would_end_it_with_its_issuer) {
  Nodes world(3, {2}, Limits{}, {levels::newest, levels::newest, levels::grants});
  world.run_for(seconds(5));
  const auto bot = body<api::Account>(call(world, nullptr, create_bot, "handle: 'shop'"));
  EXPECT_EQ(call(world, nullptr, create_token, "user: 'shop' scopes: 'embed'").message, shard::no_embedding_yet);
  world.kill(3);
  ASSERT_TRUE(world.restart_as(3, levels::newest));
  world.run_for(seconds(15));
  const auto token = body<api::Token>(call(world, nullptr, create_token, "user: 'shop' scopes: 'embed'"));
  const Login shop = login_with(bot.id(), token.token());
  EXPECT_EQ(call(world, &shop, log_in_embedded, "external_id: 'a-1'").code, 0U);
}

TEST(Embedded, a_login_works_at_every_node_until_the_applications_token_is_revoked) {
  Nodes world(3, {8});
  world.run_for(seconds(5));
  const auto bot = body<api::Account>(call(world, nullptr, create_bot, "handle: 'shop'"));
  const auto token = body<api::Token>(call(world, nullptr, create_token, "user: 'shop' scopes: 'embed'"));
  const Login shop = login_with(bot.id(), token.token());
  const auto issued = body<api::EmbeddedLogin>(call(world, &shop, log_in_embedded, "external_id: 'a-1'"));
  const Login customer = login_with(issued.user(), issued.token());
  std::uint64_t generation = 0;
  const auto greeting_at = [&](std::size_t node) {
    const Client session = world.connect(node, customer, Version(), ++generation);
    world.run_for(seconds(1));
    return world.received(session).at(0);
  };
  for (std::size_t node = 1; node <= 3; ++node) EXPECT_GT(greeting_at(node).hello().login_expires_in_ms(), 3'500'000U);
  ASSERT_EQ(call(world, nullptr, revoke_device, "user: 'shop' device: 1").code, 0U);
  for (std::size_t node = 1; node <= 3; ++node)
    EXPECT_EQ(greeting_at(node).error().details().reason(), client::ErrorDetails::LOGIN_EXPIRED);
}

}  // namespace
}  // namespace chasqui::testing::api_test::embedded_test
