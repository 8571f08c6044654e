#include "sim/plan/plan_prefetch.h"

#include <algorithm>

#include "sim/draw.h"

namespace chasqui::sim {
namespace {

// Returns the item, so that another fault can begin in the same step.
Item stick_prefetch_at(Plan& plan, Dice& dice, const char* mark, Time length) {
  Item stuck{.mark = mark, .kind = ItemKind::StuckPrefetch, .length = length};
  stuck.at = static_cast<Time>(dice.log_roll(2, 60));
  plan.items.push_back(stuck);
  return stuck;
}

void isolate_with(Plan& plan, const Item& stuck, Time length) {
  plan.items.push_back({.at = stuck.at, .mark = stuck.mark, .kind = ItemKind::Isolate, .length = length});
}

}  // namespace

void draw_prefetch_faults(Plan& plan) {
  Dice dice(plan.seed, Concern::IdlePlan, 2);
  Dice cache(plan.seed, Concern::ColdRows, 0);
  if (plan.plan_class != PlanClass::Calm && plan.nodes <= 48 && cache.chance(400'000))
    plan.knobs.uncached_ppm = cache.log_roll(50'000, 1'000'000);
  const bool is_suitable = plan.is_cluster() && plan.is_founder(2) && plan.nodes <= 48 && plan.seconds <= 300;
  if (!is_suitable || plan.plan_class != PlanClass::Swarm || !dice.chance(300'000)) return;
  plan.knobs.uncached_ppm = dice.log_roll(200'000, 1'000'000);
  const Time length = static_cast<Time>(dice.roll(3'000, 6'000)) * millisecond;
  const std::uint64_t choice = dice.roll(0, 3);
  if (choice == 0) {  // a follower falls behind, or is elected, while an entry waits
    stick_prefetch_at(plan, dice, "entry_waits_for_rows", length);
  } else if (choice == 1) {  // a leader is deposed while commands wait
    isolate_with(plan, stick_prefetch_at(plan, dice, "command_waits_for_rows", length + second), length);
  } else {  // the leader compacts its log, so the follower returns to a snapshot while an entry still waits
    plan.limits.log_trailing_entries = 1;
    plan.knobs.flush_ms = std::min<std::uint64_t>(plan.knobs.flush_ms, 1'000);
    isolate_with(plan, stick_prefetch_at(plan, dice, "entry_waits_for_rows", length + 5 * second), length);
  }
}

}  // namespace chasqui::sim
