#include "sim/plan/plan_api.h"

#include <algorithm>

#include "sim/draw.h"

namespace chasqui::sim {
namespace {

// One item goes on for several seconds, so it starts in the first two thirds of the run.
void draw_grants(Plan& plan) {
  Dice dice(plan.seed, Concern::GrantPlan, 0);
  for (std::uint32_t left = std::min(plan.seconds / 5, 8U); left > 0; --left) {
    Item item{.kind = ItemKind::Grants};
    item.at = static_cast<Time>(dice.roll(500, std::uint64_t{plan.seconds} * 666)) * millisecond;
    item.object = static_cast<std::uint32_t>(dice.bits());
    plan.items.push_back(item);
  }
}

// A scenario would dominate the cost of a short plan. A cluster costs more for each request.
void draw_scenario(Plan& plan) {
  Dice dice(plan.seed, Concern::Scenario, 1);
  if (plan.seconds < 30 || !dice.chance(300'000)) return;
  Item item{.kind = ItemKind::Scenario, .subject = plan.is_cluster() ? 1U : 0U};
  item.object = static_cast<std::uint32_t>(dice.bits());
  item.size = dice.roll(300, plan.is_cluster() ? 500 : 1'000);
  plan.items.push_back(item);
}

}  // namespace

void draw_api(Plan& plan) {
  Dice dice(plan.seed, Concern::ApiPlan, 0);
  const bool measures_scale = plan.nodes > 48 || plan.owners.size() > 1'000;
  if (!measures_scale) draw_scenario(plan);
  if (measures_scale || plan.clusters() > 1 || plan.plan_class == PlanClass::Beyond || !dice.chance(450'000)) return;
  plan.knobs.api = 1;
  plan.knobs.organization = plan.seed % 3 == 0 ? 1 : 0;
  const auto any_time = [&] {
    return static_cast<Time>(dice.roll(500, std::uint64_t{plan.seconds} * 1'000 - 1)) * millisecond;
  };
  Item item{.kind = ItemKind::Api};
  for (std::uint32_t left = std::min(plan.seconds * 3, 160U); left > 0; --left) {
    if (item.at == 0 || dice.chance(600'000)) item.at = any_time();  // otherwise it races with the previous item
    item.object = static_cast<std::uint32_t>(dice.bits());
    plan.items.push_back(item);
  }
  draw_grants(plan);
  if (plan.seconds > 300 || !dice.chance(250'000)) return;
  for (std::uint64_t left = dice.roll(1, 3); left > 0; --left) {
    plan.items.push_back({.at = any_time(), .kind = ItemKind::Retention});
    if (dice.chance(850'000)) plan.items.back().size = dice.roll(2, 40);
  }
}

}  // namespace chasqui::sim
