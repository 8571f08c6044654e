// Each clause of I42, with a history that violates it.
#include <gtest/gtest.h>

#include "sim/invariants/i42_integrity.h"

namespace chasqui::sim::i42_integrity_test {
namespace {

TEST(I42, a_clock_jump_does_not_excuse_an_early_erasure) {
  constexpr std::int64_t expires_ms = 86'400'000;
  const LoggedDue due{ConversationId::group(UserId(7), 1), Seq(1), expires_ms};
  Integrity checker(Limits{}, ClusterShape{});
  checker.see(0, OperatorStep{0, "wall_jump"});
  checker.see(0, EntryCommitted{0, {{}, {}, {}, {due}}, expires_ms});
  EXPECT_TRUE(checker.violations().empty());
  checker.see(0, EntryCommitted{0, {{}, {}, {}, {due}}, expires_ms - 3'600'000});
  EXPECT_EQ(checker.violations().size(), 1U);
}

TEST(I42, a_decision_must_match_the_disks) {
  Integrity checker(Limits{}, ClusterShape{});
  checker.see(0, DecisionCompared{0, true, "deletes a file that is referenced"});
  EXPECT_TRUE(checker.violations().empty());
  checker.see(0, DecisionCompared{0, false, "deletes a file that is referenced"});
  EXPECT_EQ(checker.violations().size(), 1U);
}

}  // namespace

}  // namespace chasqui::sim::i42_integrity_test
