// A world that lies is found out. (In the release build: it takes dozens of days.)
#include <gtest/gtest.h>

#include <algorithm>
#include <vector>

#include "sim/plan/plan_draw.h"
#include "sim/world.h"

namespace chasqui::sim {
namespace {

// A judge that never rejects is worth nothing: each lie of the world is found by one of those invariants, on seeds that
// an honest world passes.
void expect_caught(Lie lie, std::vector<int> by) {
  const PlanOverrides small{.nodes = 1, .devices = 6, .seconds = 20, .plan_class = PlanClass::Swarm};
  for (std::uint64_t seed = 1; seed <= 60; ++seed) {
    WorldOptions options;
    options.lie = lie;
    const Report report = World(draw_plan(seed, small), options).run();
    if (report.verdict.outcome != Outcome::Violated) continue;
    const int found = report.verdict.violations.front().number;
    EXPECT_NE(std::find(by.begin(), by.end(), found), by.end())
        << "I" << found << ": " << report.verdict.violations.front().what;
    const Report honest = World(draw_plan(seed, small), {}).run();
    EXPECT_EQ(honest.verdict.text(), "ok") << "seed " << seed;
    return;
  }
  FAIL() << "60 seeds, and nobody noticed";
}

TEST(Lie, a_disk_that_forgets_what_it_acknowledged_is_caught) {
  expect_caught(Lie::LoseAckedLog, {1, 2, 3, 4, 5, 7, 12, 16, 31, 35});
}
TEST(Lie, a_disk_that_acknowledges_too_early_is_caught) {
  expect_caught(Lie::EarlyAck, {1, 2, 3, 4, 5, 7, 12, 16, 18, 23, 28, 31, 35, 44, 48});
}
TEST(Lie, a_push_that_says_something_else_is_caught) {
  expect_caught(Lie::AlterPush, {1, 3});
}
TEST(Lie, an_answer_that_names_another_seq_is_caught) {
  expect_caught(Lie::AlterAnswer, {1, 16});
}
TEST(Lie, a_journal_that_forgets_is_caught) {
  expect_caught(Lie::PhoneForgets, {1, 2, 4});
}
TEST(Lie, an_event_shown_twice_is_caught) {
  expect_caught(Lie::DoubleSight, {2});
}

}  // namespace
}  // namespace chasqui::sim
