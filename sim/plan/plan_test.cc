#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <set>

#include "sim/plan/plan_draw.h"
#include "sim/plan/plan_text.h"

namespace chasqui::sim {
namespace {

TEST(Plan, text_says_all_of_it) {
  for (std::uint64_t seed = 0; seed < 30; ++seed) {
    const Plan plan = draw_plan(seed, {});
    const std::string printed = print_plan(plan);
    const auto parsed = parse_plan(printed);
    ASSERT_TRUE(parsed.ok()) << parsed.status();
    EXPECT_EQ(print_plan(*parsed), printed);
    EXPECT_EQ(parsed->items, plan.items);
    EXPECT_EQ(parsed->owners, plan.owners);
    EXPECT_EQ(parsed->contacts, plan.contacts);
    EXPECT_EQ(parsed->knobs, plan.knobs);
  }
}

TEST(Plan, a_bad_line_is_named) {
  const auto parsed = parse_plan("chasqui-sim plan 1\nseed 7\nitem 5 explode subject=0 object=0 length=0 size=0\n");
  ASSERT_FALSE(parsed.ok());
  EXPECT_NE(parsed.status().message().find("line 3"), absl::string_view::npos) << parsed.status();
  EXPECT_FALSE(parse_plan("").ok());
  const auto unsorted = parse_plan(
      "chasqui-sim plan 1\nseconds 1\nnodes 1\nshards 1\nowners 0\ncontacts 0\n"
      "item 9 send subject=0 object=0 length=0 size=1\nitem 5 send subject=0 object=0 length=0 size=1\n");
  EXPECT_EQ(unsorted.status().message(), "invalid plan: item 5 follows item 9: sort the items by their time or K");
}

TEST(Plan, calm_has_no_faults_and_single_only_one_family) {
  std::map<PlanClass, int> seen;
  for (std::uint64_t seed = 0; seed < 300; ++seed) {
    const Plan plan = draw_plan(seed, {.nodes = seed % 2 == 0 ? 1U : 3U, .seconds = 60});
    ++seen[plan.plan_class];
    ASSERT_GE(plan.owners.size(), 2U);
    if (plan.plan_class == PlanClass::Single) {
      EXPECT_LE(plan.owners.size(), std::max(10U, 2 * plan.nodes)) << "two for each node of a cluster";
    }
    if (plan.plan_class != PlanClass::Calm) continue;
    EXPECT_TRUE(std::all_of(plan.items.begin(), plan.items.end(), [](const Item& item) {
      return item.kind == ItemKind::Send || item.kind == ItemKind::Audit || item.kind == ItemKind::Group ||
             item.kind == ItemKind::GroupTalk || item.kind == ItemKind::GroupChange ||
             item.kind == ItemKind::GroupDoor || item.kind == ItemKind::GroupRole ||
             item.kind == ItemKind::GroupGrant || item.kind == ItemKind::Gate || item.kind == ItemKind::Ask ||
             item.kind == ItemKind::File || item.kind == ItemKind::Fetch || item.kind == ItemKind::Api ||
             item.kind == ItemKind::Retention || item.kind == ItemKind::Push || item.kind == ItemKind::Chat ||
             item.kind == ItemKind::Grants || item.kind == ItemKind::Scenario ||
             item.kind == ItemKind::BackupScenario || item.kind == ItemKind::Call || item.kind == ItemKind::Setting ||
             item.kind == ItemKind::MoveFiles;
    }));
  }
  EXPECT_NEAR(seen[PlanClass::Calm], 30, 20);
  EXPECT_NEAR(seen[PlanClass::Single], 60, 25);
  EXPECT_NEAR(seen[PlanClass::Swarm], 210, 35);
}

TEST(Plan, every_kind_of_item_is_drawn_sooner_or_later) {
  std::map<ItemKind, int> seen;
  for (std::uint64_t seed = 0; seed < 200; ++seed) {
    for (const Item& item : draw_plan(seed, {}).items) ++seen[item.kind];
    for (const Item& item : draw_plan(seed, {.plan_class = PlanClass::Beyond}).items) ++seen[item.kind];
    for (const Item& item : draw_plan(seed, {.nodes = 3}).items) ++seen[item.kind];
    for (const Item& item : draw_plan(seed, {.nodes = 5, .changing = true}).items) ++seen[item.kind];
    for (const Item& item : draw_plan(seed, {.nodes = 6, .changing = true, .cells = true}).items) ++seen[item.kind];
  }
  // Only a scenario has these, and sim/check_scenarios.py plays each of its actions.
  const std::set of_scenarios{ItemKind::PowerOff, ItemKind::Destroy, ItemKind::MoveFrom, ItemKind::CutRanges};
#define CHASQUI_SIM_ITEM(name, word, meaning) \
  EXPECT_NE(seen[ItemKind::name] > 0, of_scenarios.contains(ItemKind::name)) << word;
  CHASQUI_SIM_ITEMS(CHASQUI_SIM_ITEM)
#undef CHASQUI_SIM_ITEM
}

TEST(Plan, most_seeds_are_clusters_and_some_have_slow_nodes_changes_or_cells) {
  int clusters = 0;
  std::map<ItemKind, int> with;
  for (std::uint64_t seed = 0; seed < 400; ++seed) {
    const Plan plan = draw_plan(seed, {});
    clusters += plan.is_cluster() ? 1 : 0;
    for (const ItemKind kind : {ItemKind::Degrade, ItemKind::Join, ItemKind::AddCell})
      with[kind] += std::ranges::count(plan.items, kind, &Item::kind) > 0 ? 1 : 0;
  }
  EXPECT_GE(clusters, 200);
  for (const auto& [kind, plans] : with) EXPECT_GE(plans, 10) << word(kind);
}

TEST(Plan, a_cluster_of_two_loses_no_replica) {
  for (std::uint64_t seed = 0; seed < 30; ++seed) {
    const Plan plan = draw_plan(seed, {.nodes = 2});
    for (const ItemKind kind : {ItemKind::Wipe, ItemKind::Rot})
      EXPECT_EQ(std::ranges::count(plan.items, kind, &Item::kind), 0) << seed;
  }
}

TEST(Plan, a_single_founder_is_left_time_for_the_others_to_join) {
  const Plan plan = draw_plan(8'002'930, {.seconds = 40, .changing = true});
  ASSERT_EQ(plan.knobs.joiners, plan.nodes - 1);
  Time away = 0;
  for (const Item& item : plan.items) {
    const bool hinders =
        item.kind == ItemKind::Pause || item.kind == ItemKind::Crash || item.kind == ItemKind::SyncError;
    if (hinders && item.subject == 0) away += item.length;
  }
  EXPECT_GT(away, 0);
  EXPECT_LT(away, 30 * second) << "50 s were drawn";
}

TEST(Plan, few_clusters_run_for_an_hour_most_of_which_a_shard_has_no_quorum) {
  int long_runs = 0;
  for (std::uint64_t seed = 0; seed < 2'000; ++seed) {
    const Plan plan = draw_plan(seed, {.nodes = 3});
    if (plan.seconds < 3'600) continue;
    ++long_runs;
    EXPECT_LE(plan.owners.size(), 10U);
    EXPECT_TRUE(std::any_of(plan.items.begin(), plan.items.end(), [](const Item& item) {
      return item.kind == ItemKind::NoQuorum && item.length > 3'000 * second;
    }));
  }
  EXPECT_GE(long_runs, 1);
  EXPECT_LE(long_runs, 60);
  EXPECT_EQ(draw_plan(0, {.nodes = 3, .seconds = 60}).seconds, 60U);
}

TEST(Plan, there_is_always_enough_to_say) {
  for (std::uint64_t seed = 0; seed < 100; ++seed) {
    const Plan plan = draw_plan(seed, {.seconds = 30});
    const auto sends = std::count_if(plan.items.begin(), plan.items.end(),
                                     [](const Item& item) { return item.kind == ItemKind::Send; });
    EXPECT_GE(sends, 20) << "seed " << seed;
  }
}

}  // namespace
}  // namespace chasqui::sim
