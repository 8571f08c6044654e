#include "sim/plan/plan_requests.h"

#include <algorithm>

#include "sim/draw.h"

namespace chasqui::sim {
namespace {

Item item_of_hostile_user(const Plan& plan, ItemKind kind, Dice& dice) {
  Item item{.at = Time{plan.seconds} * millisecond * static_cast<Time>(dice.roll(100, 900)), .kind = kind};
  item.subject = static_cast<std::uint32_t>(dice.roll(0, plan.knobs.hostile - 1) % plan.owners.size());
  item.object = static_cast<std::uint32_t>(dice.bits());
  return item;
}

// Calls come in bursts and overtake each other. During half of the bursts, the user has an active session.
void draw_account_calls(Plan& plan) {
  Dice dice(plan.seed, Concern::AccountCalls, 0);
  if (plan.knobs.hostile == 0 || !dice.chance(500'000)) return;
  for (std::uint64_t bursts = dice.roll(2, 8); bursts > 0; --bursts) {
    Item item = item_of_hostile_user(plan, ItemKind::GroupTricks, dice);
    item.length = 8 * second;
    if (dice.chance(500'000)) plan.items.push_back(item);
    item.kind = ItemKind::AccountCall;
    for (std::uint64_t calls = dice.roll(1, 5); calls > 0; --calls) {
      item.at += static_cast<Time>(dice.log_roll(1, 1'000)) * millisecond;
      item.object = static_cast<std::uint32_t>(dice.bits());
      item.length = static_cast<Time>(dice.log_roll(20, 3'000)) * millisecond;
      plan.items.push_back(item);
    }
  }
}

void draw_own_groups(Plan& plan) {
  Dice dice(plan.seed, Concern::OwnGroups, 0);
  if (plan.knobs.hostile == 0 || !dice.chance(500'000)) return;
  for (std::uint64_t groups = dice.roll(1, 3); groups > 0; --groups) {
    Item item = item_of_hostile_user(plan, ItemKind::OwnGroup, dice);
    item.length = static_cast<Time>(dice.roll(2, 10)) * second;
    item.size = dice.roll(1, 4);
    plan.items.push_back(item);
  }
}

// An unreferenced file is collected after `few` seconds. Uploading it again at that moment races with the collection.
void draw_late_commands(Plan& plan) {
  Dice dice(plan.seed, Concern::LateCommands, 0);
  if (plan.plan_class != PlanClass::Swarm || !dice.chance(500'000)) return;
  plan.knobs.late_scan_ms = dice.roll(100, 800);
  if (plan.knobs.few == 0) return;
  const Time end = Time{std::min(plan.seconds, 200U)} * second;
  for (std::uint32_t file = 0; file < 3; ++file) {
    Item item{.at = (2 + file) * second, .kind = ItemKind::Reupload, .object = file};
    item.subject = static_cast<std::uint32_t>(dice.roll(0, plan.owners.size() - 1));
    while (item.at < end) {
      plan.items.push_back(item);
      item.at += static_cast<Time>(plan.knobs.few * 1'000 + dice.roll(0, plan.knobs.late_scan_ms)) * millisecond;
    }
  }
}

}  // namespace

void draw_rare_requests(Plan& plan) {
  draw_account_calls(plan);
  draw_own_groups(plan);
  draw_late_commands(plan);
}

}  // namespace chasqui::sim
