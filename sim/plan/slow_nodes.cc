#include "sim/plan/slow_nodes.h"

#include <algorithm>
#include <array>

#include "sim/draw.h"
#include "sim/slowness.h"

namespace chasqui::sim {
namespace {

constexpr auto slowness_kinds = static_cast<std::uint32_t>(Slowness::Kind::Count);

// Only the round trips can exceed the election timeout, so a node that keeps its shards is usually not deposed.
Item draw_degradation(const Plan& plan, Dice& dice, Time at, Time length) {
  Item item{.at = at, .kind = ItemKind::Degrade, .length = length};
  item.subject = static_cast<std::uint32_t>(dice.roll(0, plan.nodes - 1));
  item.object = static_cast<std::uint32_t>(dice.roll(0, slowness_kinds - 1));
  item.size = dice.roll(200, 300);
  return item;
}

void add_steady_chat(Plan& plan, Dice& dice) {
  plan.people = std::max(8U, plan.nodes);
  const auto pause = [&] { return static_cast<Time>(dice.roll(200, 3'000)) * millisecond; };
  for (std::uint32_t person = 0; person < plan.people; ++person) {
    plan.owners.push_back(person);
    plan.contacts.push_back({(person + 1) % plan.people, (person + 2) % plan.people, (person + 3) % plan.people});
    for (Time at = pause(); at < Time{plan.seconds} * second; at += pause()) {
      const auto contact = static_cast<std::uint32_t>(dice.roll(0, 2));
      plan.items.push_back({.at = at, .kind = ItemKind::Send, .subject = person, .object = contact, .size = 20});
    }
  }
}

}  // namespace

Plan slow_nodes(std::uint64_t seed) {
  Dice dice(seed, Concern::SlowNodes, 0);
  Plan plan;
  plan.seed = seed;
  plan.plan_class = PlanClass::Single;
  plan.knobs.cluster = 1;
  plan.knobs.mobile_ppm = 0;
  plan.knobs.healed_ms = 100;
  const std::uint32_t processes = std::array{3U, 3U, 3U, 3U, 4U, 5U, 5U, 11U}[dice.roll(0, 7)];
  const std::uint32_t threads = processes == 3 && dice.chance(250'000) ? 2 : 1;
  plan.knobs.per_process = threads;
  plan.nodes = processes * threads;
  plan.shards = 4 * processes;
  plan.seconds = 160;

  Item fault = draw_degradation(plan, dice, static_cast<Time>(dice.roll(20'000, 22'000)) * millisecond, 50 * second);
  const auto which = static_cast<std::uint32_t>(seed % (slowness_kinds + 2));
  if (which < slowness_kinds) {
    fault.object = which;
    plan.items.push_back(fault);
  } else if (which == slowness_kinds) {
    fault.size /= 3;  // A round trip is delayed four times, and must stay below the election timeout.
    for (fault.subject = 0; fault.subject < plan.nodes; fault.subject += threads) plan.items.push_back(fault);
  } else {
    plan.seconds = 500;
    fault.length = 15 * second;
    for (; fault.at + fault.length < Time{plan.seconds} * second; fault.at += 85 * second) plan.items.push_back(fault);
  }
  add_steady_chat(plan, dice);
  std::ranges::stable_sort(plan.items, {}, &Item::at);
  return plan;
}

void draw_slow_node(Plan& plan) {
  Dice dice(plan.seed, Concern::SlowNodes, 1);
  if (!plan.is_cluster() || plan.plan_class != PlanClass::Swarm || plan.seconds < 40 || !dice.chance(200'000)) return;
  const auto at = static_cast<Time>(dice.roll(5, plan.seconds / 2)) * second;
  plan.items.push_back(draw_degradation(plan, dice, at, 15 * second));
}

}  // namespace chasqui::sim
