#include "sim/plan/plan_zones.h"

#include <algorithm>
#include <array>

#include "core/meta/placement.h"
#include "sim/draw.h"
#include "sim/plan/windows.h"

namespace chasqui::sim {

void draw_zones(Plan& plan) {
  Dice dice(plan.seed, Concern::ClusterPlan, 20);
  const std::uint32_t processes = plan.process_of(plan.nodes - 1) + 1;
  if (processes <= meta::replicas_wanted || !dice.chance(250'000)) return;
  const std::uint64_t zones = dice.roll(meta::replicas_wanted, std::min<std::uint64_t>(5, processes - 1));
  // None is empty, and one may have most of the processes.
  for (std::uint32_t process = 0; process < processes; ++process) {
    if (process >= split_bits) {
      plan.zones.push_back(plan.zones[process % split_bits]);
      continue;
    }
    plan.zones.push_back(process < zones ? process : static_cast<std::uint32_t>(dice.log_roll(1, zones) - 1));
  }
  plan.knobs.zone_us = std::max(plan.knobs.peer_us, dice.log_roll(500, 10'000));
}

void lose_zones(Plan& plan) {
  if (plan.zones.empty() || plan.plan_class != PlanClass::Swarm) return;
  Dice dice(plan.seed, Concern::ClusterPlan, 21);
  const Time gap = static_cast<Time>(dice.log_roll(10'000, 60'000)) * millisecond;
  const Time first = static_cast<Time>(dice.roll(1'000, 15'000)) * millisecond;
  draw_windows(plan, dice, first, gap, [&](Time at) {
    static constexpr std::array kinds{ItemKind::Crash, ItemKind::Pause, ItemKind::Split};
    const std::uint32_t zone = plan.zones[dice.roll(0, plan.zones.size() - 1)];
    Item item{.at = at, .kind = kinds[dice.roll(0, kinds.size() - 1)]};
    item.length = static_cast<Time>(dice.log_roll(1'000, 40'000)) * millisecond;
    for (std::uint32_t node = 0; node < plan.nodes; ++node) {
      if (plan.zone_of(plan.process_of(node)) != zone) continue;
      if (item.kind == ItemKind::Split) {
        item.size |= std::uint64_t{1} << (plan.is_large_cluster() ? plan.process_of(node) % split_bits : node);
      } else {
        item.subject = node;
        plan.items.push_back(item);
      }
    }
    if (item.kind == ItemKind::Split) plan.items.push_back(item);
    return item.length;
  });
}

}  // namespace chasqui::sim
