#include "sim/plan/plan_changes.h"

#include <algorithm>
#include <cstdint>

#include "sim/draw.h"
#include "sim/plan/marks.h"
#include "sim/plan/plan_cluster.h"
#include "sim/plan/plan_stores.h"

namespace chasqui::sim {
namespace {

class ChangeDraw {
 public:
  explicit ChangeDraw(Plan& plan)
      : plan_(plan), dice_(plan.seed, Concern::Operators, 1), processes_(plan.process_of(plan.nodes - 1) + 1) {}

  void fill(bool may_aim) {
    const std::uint32_t founders = draw_founders();
    plan_.knobs.joiners = processes_ - founders;
    plan_.limits.gone_after_ms = dice_.log_roll(4'000, 40'000);
    for (std::uint32_t process = founders; process < processes_; ++process) add(ItemKind::Join, process, 50);
    for (std::uint64_t left = dice_.roll(0, 2); left > 0; --left) add(ItemKind::Remove, any(), 80).size = one_in(5);
    for (std::uint64_t left = dice_.roll(0, 3); left > 0; --left) drain_for_a_while();
    for (std::uint64_t left = dice_.log_roll(1, 12) - 1; left > 0; --left) {
      Item& move = add(ItemKind::Move, any(), 95);
      move.object = static_cast<std::uint32_t>(dice_.roll(0, plan_.shards - 1));
      move.size = dice_.roll(0, 2);
    }
    if (one_in(3) != 0 && plan_.plan_class != PlanClass::Calm) add(ItemKind::Vanish, any(), 80);
    if (may_aim && plan_.plan_class == PlanClass::Swarm) aim_crashes(plan_, dice_, marks_of_moves(), dice_.roll(0, 4));
    keep_to_the_promise(founders);
  }

 private:
  std::uint32_t draw_founders() {
    // Each version of the map costs each node as much as the map is large.
    if (plan_.nodes > dozens_most) return processes_ - static_cast<std::uint32_t>(dice_.roll(1, 5));
    const bool is_single = one_in(3) != 0;
    const auto most = static_cast<std::uint32_t>(dice_.roll(std::min(3U, processes_), processes_));
    return is_single ? 1 : most;
  }

  std::uint64_t one_in(std::uint64_t many) { return dice_.roll(1, many) == 1 ? 1 : 0; }
  std::uint32_t any() { return static_cast<std::uint32_t>(dice_.roll(0, processes_ - 1)); }

  // Within so many percent of the plan's time.
  Item& add(ItemKind kind, std::uint32_t process, std::uint64_t percent) {
    const auto at = static_cast<Time>(dice_.roll(1'000, 1'000 + plan_.seconds * percent * 10)) * millisecond;
    const auto subject = static_cast<std::uint32_t>(process * plan_.knobs.per_process);
    return plan_.items.emplace_back(Item{.at = at, .kind = kind, .subject = subject});
  }

  void drain_for_a_while() {
    Item again = add(ItemKind::Drain, any(), 80);
    again.at += static_cast<Time>(dice_.log_roll(50, 30'000)) * millisecond;
    again.size = 1;
    plan_.items.push_back(again);
  }

  // A machine that is gone for good is the one fault that lasts. What only a single node has, it must keep. Who joins
  // runs a program that can, and has no configuration with which to come back from a lost disk.
  void keep_to_the_promise(std::uint32_t founders) {
    const auto has = [this](ItemKind kind) { return std::ranges::count(plan_.items, kind, &Item::kind) > 0; };
    const bool shrinks = has(ItemKind::Vanish) || has(ItemKind::Remove);
    std::erase_if(plan_.items, [&](const Item& item) {
      const bool is_of_founder = founders > 1 && plan_.process_of(item.subject % plan_.nodes) < founders;
      if (item.kind == ItemKind::Wipe) return shrinks || !is_of_founder || plan_.is_large_cluster();
      if (item.kind == ItemKind::Upgrade) return !is_of_founder;
      if (item.kind == ItemKind::LostFiles || item.kind == ItemKind::RottenFiles) return shrinks || founders == 1;
      return item.kind == ItemKind::Rot;
    });
  }

  Plan& plan_;
  Dice dice_;
  std::uint32_t processes_;
};

}  // namespace

void draw_changes(Plan& plan, bool may_aim) {
  if (plan.is_cluster() && plan.plan_class != PlanClass::Beyond) ChangeDraw(plan).fill(may_aim);
}

}  // namespace chasqui::sim
