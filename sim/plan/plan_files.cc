#include "sim/plan/plan_files.h"

#include "sim/draw.h"

namespace chasqui::sim {

void draw_files(Plan& plan) {
  Dice dice(plan.seed, Concern::Files, 0);
  if (!dice.chance(300'000)) return;
  const std::uint64_t items = dice.log_roll(6, 100);
  const auto end = static_cast<std::uint64_t>(plan.seconds) * 1'000;
  const auto devices = static_cast<std::uint64_t>(plan.owners.size());
  for (std::uint64_t i = 0; i < items; ++i) {
    Item item{.at = static_cast<Time>(dice.roll(std::min<std::uint64_t>(2'000, end / 2), end)) * millisecond};
    item.kind = dice.chance(500'000) ? ItemKind::File : ItemKind::Fetch;
    item.subject = static_cast<std::uint32_t>(dice.roll(0, devices - 1));
    item.object = static_cast<std::uint32_t>(dice.roll(0, 0xffffffff));
    plan.items.push_back(item);
  }
  Dice moves(plan.seed, Concern::Files, 1);
  for (std::uint64_t left = moves.chance(500'000) ? moves.log_roll(4, 40) : 0; left > 0; --left) {
    plan.items.push_back({.at = static_cast<Time>(moves.roll(end / 10, end - 1)) * millisecond,
                          .kind = ItemKind::MoveFiles,
                          .subject = static_cast<std::uint32_t>(moves.roll(0, plan.nodes - 1))});
  }
  if (!plan.is_cluster() || plan.plan_class == PlanClass::Calm || !dice.chance(300'000)) return;
  Item lost{.at = static_cast<Time>(dice.roll(end / 3, end)) * millisecond, .kind = ItemKind::LostFiles};
  lost.subject = static_cast<std::uint32_t>(dice.roll(0, plan.nodes - 1));
  lost.length = static_cast<Time>(dice.log_roll(100, 10'000)) * millisecond;
  if (dice.chance(500'000)) lost.kind = ItemKind::RottenFiles;
  plan.items.push_back(lost);
}

}  // namespace chasqui::sim
