#include "sim/plan/plan_stores.h"

#include <algorithm>
#include <array>
#include <utility>

#include "sim/plan/plan_draw.h"
#include "sim/plan/windows.h"

namespace chasqui::sim {

bool make_room(Plan& plan) {
  if (plan.plan_class == PlanClass::Single) leave_only_sends(plan);
  return plan.plan_class == PlanClass::Swarm || plan.plan_class == PlanClass::Single;
}

void aim_crashes(Plan& plan, Dice& dice, std::span<const std::string_view> marks, std::uint64_t count) {
  for (std::uint64_t i = 0; i < count; ++i) {
    const std::uint64_t which = dice.roll(0, 2 * marks.size() - 1);
    const auto hit = static_cast<Time>(dice.log_roll(1, 16));
    Item item{.at = hit, .kind = ItemKind::Crash};
    item.mark = marks[which < marks.size() ? which : 0];
    item.length = static_cast<Time>(dice.log_roll(100, 10'000)) * millisecond;
    plan.items.push_back(std::move(item));
  }
}

namespace {

// One replica's state changes on its disk, without a word.
void rot_one(Plan& plan) {
  Dice dice(plan.seed, Concern::ClusterPlan, 7);
  const bool on = dice.chance(200'000);
  const std::uint64_t percent = dice.roll(5, 70);
  const auto node = static_cast<std::uint32_t>(dice.roll(0, plan.nodes - 1));
  const auto shard = static_cast<std::uint32_t>(dice.roll(0, plan.shards - 1));
  const auto down = static_cast<Time>(dice.log_roll(100, 5'000)) * millisecond;
  if (!on || !make_room(plan)) return;
  Item item{.at = Time{plan.seconds} * second / 100 * static_cast<Time>(percent), .kind = ItemKind::Rot};
  item.subject = node;
  item.object = shard;
  item.length = down;
  plan.items.push_back(std::move(item));
}

// A disk is emptied just when who forgot and who lagged behind could make up a majority of their own.
void wipe_one(Plan& plan) {
  Dice dice(plan.seed, Concern::ClusterPlan, 8);
  const bool on = dice.chance(150'000);
  const std::uint64_t percent = dice.roll(10, 70);
  const auto lags = static_cast<std::uint32_t>(dice.roll(0, plan.nodes - 1));
  const auto next = static_cast<std::uint32_t>(dice.roll(1, plan.nodes - 1));
  const auto length = static_cast<Time>(dice.log_roll(1'000, 20'000)) * millisecond;
  const auto down = static_cast<Time>(dice.log_roll(50, 1'000)) * millisecond;
  const auto dead = static_cast<Time>(dice.log_roll(2'000, 20'000)) * millisecond;
  if (!on || !make_room(plan)) return;
  const Time at = Time{plan.seconds} * second / 100 * static_cast<Time>(percent);
  const std::uint32_t forgets = (lags + next) % plan.nodes;
  plan.items.push_back({.at = at, .kind = ItemKind::Isolate, .subject = lags, .length = length});
  plan.items.push_back({.at = at + length, .kind = ItemKind::Wipe, .subject = forgets, .length = down});
  for (std::uint32_t node = 0; node < plan.nodes; ++node) {
    if (node == lags || node == forgets) continue;
    plan.items.push_back({.at = at + length, .kind = ItemKind::Crash, .subject = node, .length = dead});
  }
}

// Likewise, amid anything else: only one, since two at once may be a majority.
void lose_a_disk(Plan& plan, bool may_aim) {
  Dice dice(plan.seed, Concern::ClusterPlan, 13);
  const bool on = dice.chance(150'000);
  const std::uint64_t percent = dice.roll(2, 80);
  const auto node = static_cast<std::uint32_t>(dice.roll(0, plan.nodes - 1));
  const auto down = static_cast<Time>(dice.log_roll(50, 20'000)) * millisecond;
  const bool is_second = std::ranges::any_of(plan.items, [](const Item& item) { return item.kind == ItemKind::Wipe; });
  if (!on || is_second || !make_room(plan)) return;
  const Time at = Time{plan.seconds} * second / 100 * static_cast<Time>(percent);
  plan.items.push_back({.at = at, .kind = ItemKind::Wipe, .subject = node, .length = down});
  static constexpr std::array<std::string_view, 3> marks{"group_changes", "replica_of_new_store",
                                                         "cluster_map_in_force"};
  if (may_aim && plan.plan_class == PlanClass::Swarm) aim_crashes(plan, dice, marks, dice.roll(0, 2));
}

// With one replica lost, nobody can say which of two states is right. Nor if the lost one was the rotten one: it may
// have given its state to another.
void keep_to_one_fault(Plan& plan) {
  if (std::ranges::find(plan.items, ItemKind::Wipe, &Item::kind) == plan.items.end()) return;
  std::erase_if(plan.items, [](const Item& item) { return item.kind == ItemKind::Rot; });
}

}  // namespace

void spoil_stores(Plan& plan, bool may_aim) {
  if (plan.nodes < 3) return;  // Without one of two replicas, no majority can repair a shard.
  rot_one(plan);
  wipe_one(plan);
  lose_a_disk(plan, may_aim);
  keep_to_one_fault(plan);
}

}  // namespace chasqui::sim
