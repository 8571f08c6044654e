// Each clause of I41, with a history that violates it.
#include "sim/invariants/i41_validation.h"

#include <gtest/gtest.h>

namespace chasqui::sim::i41_validation_test {
namespace {

TEST(I41, an_invalid_payload_is_logged_only_as_refused) {
  Validation checker;
  checker.see(0, InvalidPayloadSent{0, "digest", "empty title"});
  LoggedSend send{};
  send.digest = "digest";
  send.refused = client::INVALID_ARGUMENT;
  checker.see(0, EntryCommitted{0, {{}, {}, {}, {send}}, 0});
  EXPECT_TRUE(checker.violations().empty());
  send.refused = 0;
  checker.see(0, EntryCommitted{0, {{}, {}, {}, {send}}, 0});
  EXPECT_EQ(checker.violations().size(), 1U);
}

TEST(I41, a_sender_cannot_forge_an_owner_or_an_invitation) {
  std::vector<client::Event> events(4);
  events[0].mutable_change()->set_new_owner(7);
  events[1].mutable_change()->set_new_owner(forged_user);
  events[2].mutable_change()->mutable_add()->add_invited(forged_user);
  events[3].mutable_change()->mutable_create()->add_invited(forged_user);
  Validation checker;
  checker.see(0, RowsFound{0, ConversationId::group(UserId(7), 1), nullptr, nullptr, &events});
  EXPECT_EQ(checker.violations().size(), 3U);
}

}  // namespace
}  // namespace chasqui::sim::i41_validation_test
