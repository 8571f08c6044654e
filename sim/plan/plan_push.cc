#include "sim/plan/plan_push.h"

#include <algorithm>

#include "sim/draw.h"
#include "sim/plan/marks.h"
#include "sim/plan/plan_stores.h"

namespace chasqui::sim {
namespace {

// A later message would hide a lost notification, so the critical cases come last: a message that arrives while a push
// is in flight, and a crash while pushes are queued.
void add_final_messages(Plan& plan, std::uint32_t devices, bool crashes) {
  const Time end = Time{plan.seconds} * second;
  for (std::uint32_t device = 0; device < devices; ++device) {
    const std::vector<std::uint32_t>& contacts = plan.contacts[plan.owners[device]];
    // The users with the lowest numbers are the subscribers.
    const auto contact = static_cast<std::uint32_t>(std::ranges::min_element(contacts) - contacts.begin());
    for (const Time at : {end - 1'400 * millisecond, end - 700 * millisecond})
      plan.items.push_back({.at = at, .kind = ItemKind::Send, .subject = device, .object = contact, .size = 10});
  }
  if (crashes) plan.items.push_back({.at = end - 300 * millisecond, .kind = ItemKind::Crash, .length = second});
}

}  // namespace

void draw_push(Plan& plan, bool may_aim) {
  Dice dice(plan.seed, Concern::PushPlan, 1);
  const bool is_large = plan.nodes > 48 || plan.owners.size() > 1'000 || plan.seconds > 300;
  if (is_large || plan.clusters() > 1 || plan.plan_class == PlanClass::Beyond || !dice.chance(250'000)) return;
  plan.knobs.unread_ppm = 600'000;  // a lost notification shows only if its message stays unread
  if (dice.chance(500'000)) plan.limits.push_device_burst = 2;

  const auto devices = static_cast<std::uint32_t>(std::min<std::size_t>(plan.owners.size(), 16));
  const auto add = [&](ItemKind kind, std::uint64_t device, std::uint32_t within_s) {
    Item item{.kind = kind, .subject = static_cast<std::uint32_t>(device)};
    item.at = static_cast<Time>(dice.roll(500, std::uint64_t{within_s} * 1'000 - 1)) * millisecond;
    item.object = static_cast<std::uint32_t>(dice.bits());
    plan.items.push_back(item);
  };
  for (std::uint32_t device = 0; device < devices; ++device) add(ItemKind::Push, device, plan.seconds / 8 + 1);
  for (std::uint32_t left = std::min(plan.seconds, 4 * devices); left > 0; --left) {
    add(ItemKind::Push, dice.roll(0, devices - 1), plan.seconds);
    add(ItemKind::Chat, dice.roll(0, devices - 1), plan.seconds);
  }
  const bool has_crashes = std::ranges::count(plan.items, ItemKind::Crash, &Item::kind) > 0;
  if (plan.seconds >= 10) add_final_messages(plan, devices, has_crashes && !plan.is_cluster());
  if (may_aim && has_crashes && plan.plan_class == PlanClass::Swarm) aim_crashes(plan, dice, marks_of_push(), 2);
}

}  // namespace chasqui::sim
