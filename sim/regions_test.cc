// The scenarios with regions.
#include <gtest/gtest.h>

#include "sim/plan/plan_text.h"
#include "sim/plan/region_scenarios.h"
#include "sim/world.h"

namespace chasqui::sim::regions_test {
namespace {

std::string verdict_of(const Plan& plan) {
  const Report report = World(plan, {}).run();
  EXPECT_GT(report.accepted, plan.people);
  EXPECT_EQ(report.members, plan.nodes);
  EXPECT_EQ(report.cells, 1 + std::ranges::count(plan.items, ItemKind::AddCell, &Item::kind));
  const auto& violations = report.verdict.violations;
  return violations.empty() ? report.verdict.text()
                            : "I" + std::to_string(violations[0].number) + ": " + violations[0].what;
}

TEST(Regions, a_region_that_is_cut_off_keeps_serving_its_own_conversations) {
  EXPECT_EQ(verdict_of(isolated_regions(1)), "ok");
}

TEST(Regions, a_single_node_grows_to_three_regions_while_people_chat) {
  EXPECT_EQ(verdict_of(growth_to(30, 1)), "ok");
}

TEST(Regions, a_plan_keeps_its_regions_as_text) {
  const Plan plan = isolated_regions(1);
  const absl::StatusOr<Plan> parsed = parse_plan(print_plan(plan));
  ASSERT_TRUE(parsed.ok()) << parsed.status();
  EXPECT_EQ(parsed->regions, plan.regions);
  EXPECT_EQ(parsed->region_delays_ms, plan.region_delays_ms);
}

}  // namespace
}  // namespace chasqui::sim::regions_test
