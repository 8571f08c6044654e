#include "sim/plan/plan_cells.h"

#include <algorithm>

#include "sim/draw.h"
#include "sim/plan/marks.h"
#include "sim/plan/plan_cluster.h"
#include "sim/plan/plan_stores.h"

namespace chasqui::sim {
namespace {

void draw_regions(Plan& plan, Dice& dice) {
  const std::uint32_t processes = plan.process_of(plan.nodes - 1) + 1;
  const std::uint32_t regions = std::min(3U, processes / 3);
  if (regions < 2 || dice.chance(200'000)) return;
  for (std::uint32_t process = 0; process < processes; ++process) plan.regions.push_back(process * regions / processes);
  plan.region_delays_ms.resize(std::size_t{regions} * regions);
  for (std::uint32_t from = 0; from < regions; ++from) {
    for (std::uint32_t to = 0; to < from; ++to) {
      plan.region_delays_ms[from * regions + to] = plan.region_delays_ms[to * regions + from] =
          static_cast<std::uint32_t>(dice.log_roll(5, 120));
    }
  }
}

// Several people want each of a few usernames. The frames of the first one's node are slow, so that the others can
// overtake either step of that sign-up.
void draw_contested_sign_ups(Plan& plan, Time at) {
  constexpr std::uint32_t usernames = 6;
  Dice dice(plan.seed, Concern::Operators, 3);
  if (plan.plan_class == PlanClass::Calm || plan.nodes > 16 || !dice.chance(500'000)) return;
  const auto any_node = [&] { return static_cast<std::uint32_t>(dice.roll(0, plan.nodes - 1)); };
  const std::uint32_t slow = any_node();
  const std::uint64_t delay_ms = dice.roll(500, 3'000);
  for (std::uint32_t node = 0; node < plan.nodes; ++node) {
    plan.items.push_back({.at = at,
                          .kind = ItemKind::LinkStall,
                          .subject = slow,
                          .object = node,
                          .length = 14 * second,
                          .size = delay_ms});
  }
  for (std::uint32_t name = 0; name < usernames; ++name) {
    const Time first = at + 4 * second;
    plan.items.push_back({.at = first, .kind = ItemKind::SignUp, .subject = slow, .object = name});
    const Time later = first + static_cast<Time>(dice.roll(0, 5 * delay_ms)) * millisecond;
    plan.items.push_back({.at = later, .kind = ItemKind::SignUp, .subject = any_node(), .object = name});
  }
}

}  // namespace

Item isolation_of_region(const Plan& plan, std::uint32_t region, Time at, Time length) {
  Item item{.at = at, .kind = ItemKind::Split, .length = length};
  for (std::uint32_t process = 0; process < std::min<std::size_t>(plan.regions.size(), split_bits); ++process) {
    if (plan.regions[process] == region) item.size |= std::uint64_t{1} << process;
  }
  return item;
}

void draw_cells(Plan& plan, bool may_aim) {
  if (!plan.is_cluster() || plan.plan_class == PlanClass::Beyond) return;
  Dice dice(plan.seed, Concern::Operators, 2);
  const auto within_percent = [&](std::uint64_t percent) {
    return static_cast<Time>(dice.roll(1'000, 1'000 + plan.seconds * percent * 10)) * millisecond;
  };
  draw_regions(plan, dice);
  plan.knobs.sign_up_s = plan.seconds * 6 / 10;
  const auto cells = static_cast<std::uint32_t>(dice.roll(1, 4));
  for (std::uint32_t cell = 1; cell <= cells; ++cell) {
    plan.items.push_back({.at = within_percent(10 * cell),
                          .kind = ItemKind::AddCell,
                          .subject = cell == 1 ? 0 : static_cast<std::uint32_t>(dice.roll(0, plan.nodes - 1)),
                          .object = cell,
                          .size = std::uint64_t{1} << dice.roll(0, 2)});
  }
  for (std::uint64_t left = dice.roll(1, 5); left > 0; --left) {
    plan.items.push_back({.at = within_percent(50),
                          .kind = ItemKind::CloseCell,
                          .object = dice.chance(600'000) ? 0 : static_cast<std::uint32_t>(dice.roll(1, cells)),
                          .size = dice.chance(200'000) ? 1U : 0U});
  }
  draw_contested_sign_ups(plan, Time{plan.seconds} * second / 2);
  if (may_aim && plan.plan_class == PlanClass::Swarm) aim_crashes(plan, dice, marks_of_cells(), dice.roll(0, 4));
  if (plan.regions.empty() || plan.regions.size() > split_bits || plan.plan_class != PlanClass::Swarm) return;
  for (std::uint64_t left = dice.roll(0, 2); left > 0; --left) {
    const auto region = static_cast<std::uint32_t>(dice.roll(0, plan.region_count() - 1));
    const Time at = within_percent(80);
    plan.items.push_back(
        isolation_of_region(plan, region, at, static_cast<Time>(dice.log_roll(1'000, 40'000)) * millisecond));
  }
}

}  // namespace chasqui::sim
