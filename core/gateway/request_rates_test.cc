// The cases that tests/api/limits_test.ts does not reach through a server.
#include "core/gateway/request_rates.h"

#include <gtest/gtest.h>

namespace chasqui::gateway::request_rates_test {
namespace {

client::Send forward_of(std::uint32_t forwards, std::uint64_t outbox_seq) {
  client::Payload payload;
  payload.set_text("look");
  payload.set_forwards(forwards);
  client::Send send;
  send.set_conversation(ConversationId::direct(UserId(7), UserId(8)).str());
  send.set_outbox_seq(outbox_seq);
  send.set_payload(payload.SerializeAsString());
  return send;
}

TEST(RequestRates, the_retry_of_a_viral_forward_is_not_counted_again) {
  const Limits limits;
  const AccountPolicy policy;
  RequestRates rates(limits, policy);
  const Requester phone{UserId(7), DeviceId(1)};
  EXPECT_FALSE(rates.take_send(MonoTime(), phone, forward_of(6, 1)));
  EXPECT_FALSE(rates.take_send(MonoTime(), phone, forward_of(6, 1)));
  EXPECT_TRUE(rates.take_send(MonoTime(), phone, forward_of(6, 2)));
}

TEST(RequestRates, each_device_has_its_own_sends_but_a_user_has_one_allowance_of_lookups) {
  Limits limits;
  limits.send_device_burst = 1;
  limits.lookup_user_burst = 1;
  const AccountPolicy policy;
  RequestRates rates(limits, policy);
  const Requester phone{UserId(7), DeviceId(1)};
  const Requester laptop{UserId(7), DeviceId(2)};
  EXPECT_FALSE(rates.take_send(MonoTime(), phone, client::Send()));
  EXPECT_TRUE(rates.take_send(MonoTime(), phone, client::Send()));
  EXPECT_FALSE(rates.take_send(MonoTime(), laptop, client::Send()));
  EXPECT_FALSE(rates.take_lookup(MonoTime(), phone));
  EXPECT_TRUE(rates.take_lookup(MonoTime(), laptop));
}

TEST(RequestRates, only_embedded_accounts_have_rationed_lookups_with_a_directory_or_in_an_organization) {
  Limits limits;
  limits.lookup_user_burst = 1;
  for (const bool has_directory : {true, false}) {
    AccountPolicy policy;
    policy.directory = has_directory;
    if (!has_directory) policy.trust = AccountPolicy::Trust::Organization;
    RequestRates rates(limits, policy);
    const Requester person{UserId(7), DeviceId(1)};
    const Requester embedded{UserId(8), DeviceId(1), AccountKind::Embedded};
    for (const Requester& requester : {person, embedded}) EXPECT_FALSE(rates.take_lookup(MonoTime(), requester));
    EXPECT_FALSE(rates.take_lookup(MonoTime(), person));
    EXPECT_TRUE(rates.take_lookup(MonoTime(), embedded));
  }
}

}  // namespace
}  // namespace chasqui::gateway::request_rates_test
