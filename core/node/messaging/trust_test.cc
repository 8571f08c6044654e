// Who is a stranger, in the cases that tests/api/trust_test.ts cannot reach through a server.
#include "core/base/trust.h"

#include <gtest/gtest.h>

#include <array>
#include <optional>
#include <string>

#include "core/testing/api_calls.h"
#include "core/testing/club.h"
#include "core/testing/nodes.h"

namespace chasqui::testing::trust_test {
namespace {

using api_test::call;

AccountPolicy organization() {
  AccountPolicy policy;
  policy.trust = AccountPolicy::Trust::Organization;
  return policy;
}

// Returns nullopt if the session has received no gate.
std::optional<client::Gate> listed_gate(Nodes& world, const Login& login, std::uint64_t generation) {
  const Client client = world.connect(1, login, Version(), generation);
  world.run_for(seconds(1));
  const auto hellos = world.received(client, client::ServerFrame::kHello);
  if (hellos.empty() || hellos.front().hello().sync().entries().empty()) return std::nullopt;
  return hellos.front().hello().sync().entries(0).gate();
}

TEST(Trust, each_kind_of_account_is_a_stranger_as_the_manual_says) {
  const auto table_of = [](const AccountPolicy& policy) {
    constexpr std::array kinds{AccountKind::Person, AccountKind::Administrator, AccountKind::Bot,
                               AccountKind::Embedded};
    std::string table;
    for (const AccountKind actor : kinds) {
      for (const AccountKind target : kinds) table += is_stranger_to(policy, actor, target) ? 'S' : '-';
      table += ' ';
    }
    return table;
  };
  EXPECT_EQ(table_of(AccountPolicy()), "SS-S ---- ---- S--S ");
  EXPECT_EQ(table_of(organization()), "---S ---- ---- S--S ");
}

TEST(Trust, a_colleagues_message_is_a_request_until_every_node_is_upgraded) {
  Nodes world(3, {2}, Limits{}, {levels::newest, levels::newest, levels::grants});
  const Login ana = world.provision("ana");
  const Login beto = world.provision("beto");
  const auto restart_all = [&](std::uint32_t level_of_third) {
    for (std::size_t node = 1; node <= 3; ++node) {
      world.kill(node);
      EXPECT_TRUE(world.restart_as(node, node == 3 ? level_of_third : levels::newest));
    }
    world.run_for(seconds(15));
  };
  const auto send = [&] {
    EXPECT_EQ(call(world, &ana, api::Operation::send_message, "to: 'beto' text: 'hi'").code, 0U);
    world.run_for(seconds(1));
  };
  world.set_account_policy(organization());
  restart_all(levels::grants);
  send();
  EXPECT_EQ(listed_gate(world, beto, 1), client::REQUEST);
  restart_all(levels::newest);
  send();
  EXPECT_EQ(listed_gate(world, beto, 2), client::OPEN);
}

TEST(Trust, a_change_that_can_never_fit_consumes_its_number_and_names_the_limit) {
  Limits limits;
  limits.add_user_burst = 1;
  Nodes world(3, {6}, limits);
  const Login ana = world.provision("ana");
  const Login beto = world.provision("beto");
  const Login eva = world.provision("eva");
  const Client phone = world.connect(1, ana);
  const ConversationId club = ConversationId::group(ana.user, 1);
  world.send_frame(phone, change_frame(1, club, create_group("Club", {beto.user, eva.user})));
  world.send_frame(phone, change_frame(2, club, create_group("Club", {beto.user})));
  world.run_for(seconds(1));
  const auto errors = world.received(phone, client::ServerFrame::kError);
  ASSERT_EQ(errors.size(), 1U);
  const client::Error& error = errors.front().error();
  EXPECT_EQ(error.code(), client::INVALID_ARGUMENT);
  EXPECT_EQ(error.next_outbox_seq(), 2U);
  EXPECT_EQ(error.details().reason(), client::ErrorDetails::UNSPECIFIED) << "clients show the message";
  EXPECT_NE(error.message().find("limits.add_user_burst"), std::string::npos) << error.message();
  EXPECT_EQ(world.received(phone, client::ServerFrame::kAccepted).size(), 1U);
}

}  // namespace
}  // namespace chasqui::testing::trust_test
