#include "sim/plan/plan_archive.h"

#include <algorithm>

#include "sim/draw.h"
#include "sim/plan/marks.h"
#include "sim/plan/plan_stores.h"

namespace chasqui::sim {

void draw_archive(Plan& plan, bool may_aim) {
  constexpr std::uint64_t kinds_of_fault = 11;  // DestinationFault in sim/world/archives.h
  Dice dice(plan.seed, Concern::ArchivePlan, 1);
  const bool is_large = plan.nodes > 12 || plan.shards > 32 || plan.owners.size() > 1'000 || plan.seconds > 300;
  if (is_large || plan.clusters() > 1 || plan.plan_class == PlanClass::Beyond || !dice.chance(350'000)) return;
  plan.knobs.archive_ms = dice.roll(1'000, 2'500);
  if (plan.seconds >= 30) {
    Item scenario{.kind = ItemKind::BackupScenario};
    scenario.object = static_cast<std::uint32_t>(dice.bits());
    scenario.size = 500;
    plan.items.push_back(scenario);
  }
  const std::uint32_t processes = plan.process_of(plan.nodes - 1) + 1;
  // With three founders or more, every shard keeps a replica that takes part.
  if (processes - plan.knobs.joiners >= 3 && dice.chance(100'000)) plan.knobs.unarchived = dice.roll(1, processes);
  const bool has_crashes = std::ranges::count(plan.items, ItemKind::Crash, &Item::kind) > 0;
  if (may_aim && has_crashes && plan.plan_class == PlanClass::Swarm && plan.is_cluster())
    aim_crashes(plan, dice, marks_of_archive(), 1);
  if (plan.plan_class == PlanClass::Calm || dice.chance(400'000)) return;
  for (std::uint64_t left = dice.roll(1, 4); left > 0; --left) {
    Item item{.kind = ItemKind::Destination};
    item.at = static_cast<Time>(dice.roll(0, std::uint64_t{plan.seconds} * 1'000)) * millisecond;
    item.object = static_cast<std::uint32_t>(dice.roll(0, kinds_of_fault - 1));
    item.length = static_cast<Time>(dice.log_roll(500, 40'000)) * millisecond;
    item.size = dice.log_roll(1, 16);
    plan.items.push_back(item);
  }
}

}  // namespace chasqui::sim
