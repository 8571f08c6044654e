#include "sim/plan/plan_asks.h"

#include <algorithm>
#include <array>

#include "sim/draw.h"

namespace chasqui::sim {
namespace {

constexpr std::uint64_t asks_drawn_most = 600;
constexpr std::uint64_t log_outs_most = 4;  // each takes a device id that its person may have

void draw_own_devices(Plan& plan) {
  static constexpr std::array kinds{ItemKind::EndDevice, ItemKind::AddDevice, ItemKind::NewSecret};
  Dice dice(plan.seed, Concern::Asks, 1);
  if (plan.plan_class == PlanClass::Calm || !dice.chance(300'000)) return;
  for (std::uint64_t i = dice.roll(1, log_outs_most); i > 0; --i) {
    Item item{.at = Time{plan.seconds} * second / 100 * static_cast<Time>(dice.roll(5, 80))};
    item.kind = kinds[dice.roll(0, kinds.size() - 1)];
    item.subject = static_cast<std::uint32_t>(dice.roll(0, plan.owners.size() - 1));
    item.object = static_cast<std::uint32_t>(i);
    plan.items.push_back(item);
  }
}

void draw_settings(Plan& plan) {
  Dice dice(plan.seed, Concern::Settings, UINT64_MAX);
  if (!dice.chance(400'000)) return;
  for (std::uint64_t left = dice.log_roll(4, 80); left > 0; --left) {
    Item item{.at = static_cast<Time>(dice.roll(500, std::uint64_t{plan.seconds} * 1'000 - 1)) * millisecond};
    item.kind = ItemKind::Setting;
    item.subject = static_cast<std::uint32_t>(dice.roll(0, plan.owners.size() - 1));
    item.object = static_cast<std::uint32_t>(dice.bits());
    plan.items.push_back(item);
  }
}

}  // namespace

void draw_asks(Plan& plan) {
  draw_own_devices(plan);
  draw_settings(plan);
  if (Dice backfill(plan.seed, Concern::Backfill, 0); backfill.chance(400'000))
    plan.knobs.recent_events = backfill.roll(1, 4);
  Dice dice(plan.seed, Concern::Asks, 0);
  if (!dice.chance(700'000)) return;
  plan.knobs.names = dice.chance(500'000) ? 1 : 0;
  const auto devices = static_cast<std::uint64_t>(plan.owners.size());
  const auto end = static_cast<std::uint64_t>(plan.seconds) * 1'000;
  const std::uint64_t gap_ms = dice.log_roll(100, 4'000);
  std::uint64_t items = 0;
  for (std::uint64_t ms = dice.roll(200, 3'000); ms < end && items < asks_drawn_most; ms += dice.roll(1, 2 * gap_ms)) {
    ++items;
    Item item{.at = static_cast<Time>(ms) * millisecond, .kind = ItemKind::Ask};
    item.subject = static_cast<std::uint32_t>(dice.roll(0, devices - 1));
    item.object = static_cast<std::uint32_t>(dice.roll(0, 0xffffffff));
    plan.items.push_back(item);
  }
  if (plan.plan_class == PlanClass::Calm || !dice.chance(300'000)) return;
  for (std::uint64_t i = dice.roll(1, std::min(devices, log_outs_most)); i > 0; --i) {
    const std::uint64_t ms = dice.roll(2'000, std::max<std::uint64_t>(3'000, end));
    Item item{.at = static_cast<Time>(ms) * millisecond, .kind = ItemKind::LogOut};
    item.subject = static_cast<std::uint32_t>(dice.roll(0, devices - 1));
    plan.items.push_back(item);
  }
}

}  // namespace chasqui::sim
