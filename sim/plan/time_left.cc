#include "sim/plan/time_left.h"

#include <cstdint>

#include "sim/plan/windows.h"

namespace chasqui::sim {
namespace {

// `nodes`: the first so many, taken together.
void leave_time_to(Plan& plan, std::uint32_t nodes) {
  const auto hinders = [&](const Item& item) {
    if (item.subject % plan.nodes >= nodes) return false;
    return item.kind == ItemKind::Crash || item.kind == ItemKind::PowerCut || item.kind == ItemKind::Pause ||
           item.kind == ItemKind::StuckDisk || item.kind == ItemKind::FullDisk || item.kind == ItemKind::SyncError;
  };
  std::uint64_t all = 0;
  Time hindered = 0;
  for (const Item& item : plan.items) {
    if (!hinders(item)) continue;
    ++all;
    hindered += item.length;
  }
  const Time left = Time{plan.seconds} * second * nodes / 2;
  if (hindered <= left) return;
  const std::uint64_t most =
      all * static_cast<std::uint64_t>(left / millisecond) / static_cast<std::uint64_t>(hindered / millisecond + 1);
  keep_evenly(plan, all, most, hinders);
}

}  // namespace

void leave_time(Plan& plan) {
  if (plan.plan_class == PlanClass::Beyond) return;
  leave_time_to(plan, plan.nodes);
  // Once a machine has vanished, a partition takes the quorum of its shards away, and nobody can even sign up.
  const bool loses_machine = std::ranges::count(plan.items, ItemKind::Vanish, &Item::kind) > 0;
  for (Item& item : plan.items) {
    if (loses_machine && is_cut(item.kind)) item.length = std::min(item.length, Time{plan.seconds} * second / 4);
  }
  // Those that join later can do nothing without a single founder.
  const bool has_one_founder = plan.knobs.joiners > 0 && !plan.is_founder(1);
  if (!has_one_founder) return;
  leave_time_to(plan, static_cast<std::uint32_t>(plan.knobs.per_process));
  // A leader whose clock disagrees with its peers' stores nothing, and this one has nobody to hand over to.
  std::erase_if(plan.items, [&](const Item& item) {
    return item.kind == ItemKind::WallJump && item.at < Time{plan.seconds} * second / 2;
  });
}

}  // namespace chasqui::sim
