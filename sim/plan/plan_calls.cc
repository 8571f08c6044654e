#include "sim/plan/plan_calls.h"

#include <algorithm>

#include "sim/draw.h"

namespace chasqui::sim {

void draw_calls(Plan& plan) {
  Dice dice(plan.seed, Concern::Calls, 1);
  const bool is_large = plan.nodes > 48 || plan.owners.size() > 1'000 || plan.seconds > 300;
  const bool has_push = std::ranges::count(plan.items, ItemKind::Push, &Item::kind) > 0;
  if (is_large || has_push || plan.plan_class == PlanClass::Beyond || !dice.chance(300'000)) return;
  // With long pauses, calls time out. With short ones, they collide.
  const std::uint64_t pause_ms = dice.log_roll(2'000, 40'000);
  const std::uint64_t devices = std::min<std::uint64_t>(plan.owners.size(), 24);
  for (std::uint64_t left = devices * plan.seconds * 1'000 / pause_ms; left > 0; --left) {
    Item item{.kind = ItemKind::Call, .subject = static_cast<std::uint32_t>(dice.roll(0, devices - 1))};
    item.at = static_cast<Time>(dice.roll(500, (std::uint64_t{plan.seconds} * 1'000) - 1)) * millisecond;
    item.object = static_cast<std::uint32_t>(dice.bits());
    plan.items.push_back(item);
  }
}

}  // namespace chasqui::sim
