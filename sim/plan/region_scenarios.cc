#include "sim/plan/region_scenarios.h"

#include <algorithm>

#include "core/base/check.h"
#include "sim/draw.h"
#include "sim/plan/plan_cells.h"

namespace chasqui::sim {
namespace {

constexpr std::uint32_t scenario_regions = 3;

// Each person writes to two people in their own region and to one in the next.
Plan three_regions(std::uint64_t seed, std::uint32_t nodes, std::uint32_t people, std::uint32_t length_s) {
  CHASQUI_ASSERT(nodes >= 3 * scenario_regions && people >= nodes, "a region has three nodes, and items name devices");
  Plan plan;
  plan.seed = seed;
  plan.plan_class = PlanClass::Single;
  plan.seconds = length_s;
  plan.nodes = nodes;
  plan.people = people;
  for (std::uint32_t node = 0; node < nodes; ++node) plan.regions.push_back(node * scenario_regions / nodes);
  plan.region_delays_ms = {0, 40, 70, 40, 0, 110, 70, 110, 0};
  for (std::uint32_t person = 0; person < people; ++person) {
    plan.owners.push_back(person);
    plan.contacts.push_back({(person + 3) % people, (person + people - 3) % people, (person + 1) % people});
  }
  plan.knobs.cluster = 1;
  plan.knobs.mobile_ppm = 0;
  return plan;
}

void add_chat(Plan& plan, std::uint64_t pause_ms_max) {
  Dice dice(plan.seed, Concern::Operators, 3);
  const auto pause = [&] { return static_cast<Time>(dice.roll(pause_ms_max / 4, pause_ms_max)) * millisecond; };
  for (std::uint32_t device = 0; device < plan.people; ++device) {
    for (Time at = pause(); at < Time{plan.seconds} * second; at += pause()) {
      const auto contact = static_cast<std::uint32_t>(dice.roll(0, 2));
      plan.items.push_back({.at = at, .kind = ItemKind::Send, .subject = device, .object = contact, .size = 20});
    }
  }
}

}  // namespace

Plan isolated_regions(std::uint64_t seed) {
  Plan plan = three_regions(seed, 9, 18, 200);
  plan.limits.gone_after_ms = 20'000;
  plan.knobs.sign_up_s = 40;
  plan.knobs.local_ms = 2'000;
  for (std::uint32_t cell = 1; cell < scenario_regions; ++cell)
    plan.items.push_back({.at = second, .kind = ItemKind::AddCell, .subject = 3 * cell, .object = cell, .size = 2});
  for (std::uint32_t region = 0; region < scenario_regions; ++region) {
    const Time begin = Time{60 + 45 * region} * second;
    plan.items.push_back(isolation_of_region(plan, region, begin, 40 * second));
    for (std::uint32_t device = 0; device < plan.people; device += 2)
      plan.items.push_back({.at = begin + Time{10 + device} * second,
                            .kind = ItemKind::Offline,
                            .subject = device,
                            .length = 200 * millisecond,
                            .size = 1});
  }
  add_chat(plan, 4'000);
  std::ranges::stable_sort(plan.items, {}, &Item::at);
  return plan;
}

Plan growth_to(std::uint32_t nodes, std::uint64_t seed) {
  constexpr std::uint32_t growing_s = 60;
  Plan plan = three_regions(seed, nodes, std::max(nodes, 30U), growing_s + 30);
  plan.knobs.joiners = nodes - 1;
  plan.knobs.sign_up_s = growing_s + 15;
  plan.limits.gone_after_ms = 60'000;
  const auto joins_at = [nodes](std::uint32_t node) { return second + Time{growing_s} * second * node / nodes; };
  for (std::uint32_t node = 1; node < nodes; ++node)
    plan.items.push_back({.at = joins_at(node), .kind = ItemKind::Join, .subject = node});
  const std::uint32_t cells = std::max(scenario_regions, nodes / 16);
  for (std::uint32_t cell = 1; cell <= cells; ++cell) {
    const std::uint32_t node = cell * nodes / cells - 1;
    plan.items.push_back({.at = joins_at(node), .kind = ItemKind::AddCell, .subject = node, .object = cell, .size = 8});
  }
  add_chat(plan, 20'000);
  std::ranges::stable_sort(plan.items, {}, &Item::at);
  return plan;
}

}  // namespace chasqui::sim
