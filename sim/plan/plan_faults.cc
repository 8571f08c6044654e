#include "sim/plan/plan_faults.h"

#include <algorithm>
#include <array>

#include "sim/draw.h"
#include "sim/plan/phones_draw.h"
#include "sim/plan/windows.h"

namespace chasqui::sim {
namespace {

// Families of faults. Their numbers are the entity of their draws: a new one goes to the end.
enum class Family : std::uint8_t { Crash, Pause, Disk, Breaks, Links, Phones, Clocks, Strays, Count };
constexpr std::size_t family_count = static_cast<std::size_t>(Family::Count);
using Families = std::array<bool, family_count>;

// One family's items in the run.
class FaultDraw {
 public:
  FaultDraw(Plan& plan, Family family)
      : plan_(plan), family_(family), dice_(plan.seed, Concern::Items, 1000 + static_cast<std::uint64_t>(family)) {}

  void fill() {
    // The intensity is log-uniform in its range, once for each family and seed.
    const Time gap = static_cast<Time>(dice_.log_roll(300, 20'000)) * millisecond;
    const Time first = static_cast<Time>(dice_.roll(500, 5'000)) * millisecond;
    draw_windows(plan_, dice_, first, gap, [this](Time at) { return item(at); });
  }

 private:
  // Returns for how long nothing more of the kind should come: a node that stands still the whole day shows nothing.
  Time item(Time at) {
    Item item{.at = at};
    const std::uint64_t choice = dice_.roll(0, 99);
    item.length = static_cast<Time>(dice_.log_roll(100, 30'000)) * millisecond;
    const auto node = static_cast<std::uint32_t>(dice_.roll(0, plan_.nodes - 1));
    const auto device = static_cast<std::uint32_t>(dice_.roll(0, plan_.owners.size() - 1));
    item.subject = device;
    switch (family_) {
      case Family::Crash:
        item.kind = choice < 20 ? ItemKind::PowerCut : ItemKind::Crash;
        item.subject = node;
        item.length = std::min(item.length, 10 * second);
        break;
      case Family::Pause:
        item.kind = ItemKind::Pause;
        item.subject = node;
        break;
      case Family::Disk:
        item.kind = choice < 30 ? ItemKind::StuckDisk : ItemKind::SlowDisk;
        item.subject = node;
        item.size = dice_.log_roll(10, 300);
        break;
      case Family::Breaks: item.kind = choice < 90 ? ItemKind::Break : ItemKind::BreakAll; break;
      case Family::Links:
        item.kind = ItemKind::Stall;
        item.size = dice_.log_roll(20, 5'000);
        break;
      case Family::Phones:
        item.kind = choice < 60 ? ItemKind::Offline : ItemKind::PhoneCrash;
        item.size = dice_.roll(0, 1);
        break;
      case Family::Clocks:
        item.kind = ItemKind::WallJump;
        item.subject = node;
        item.object = choice < 50 ? 1 : 0;
        item.size = dice_.log_roll(50, 600'000);
        break;
      case Family::Strays:
        item.kind = ItemKind::Stray;
        item.object = static_cast<std::uint32_t>(dice_.bits());
        item.size = 20;
        break;
      case Family::Count: return 0;
    }
    if (item.kind == ItemKind::BreakAll) item.subject = node;
    plan_.items.push_back(item);
    return family_ == Family::Crash || family_ == Family::Pause || family_ == Family::Disk ? item.length : 0;
  }

  Plan& plan_;
  Family family_;
  Dice dice_;
};

Families draw_families(const Plan& plan) {
  Dice dice(plan.seed, Concern::Plan, 2);
  Dice half(plan.seed, Concern::HostilePlan, 1);  // in the class hostile fewer faults: it is about something else
  Families on{};
  const std::uint64_t only = dice.roll(0, family_count - 1);
  for (std::size_t family = 0; family < family_count; ++family) {
    const bool in_swarm = dice.chance(500'000);
    if (plan.plan_class == PlanClass::Single) on[family] = family == only;
    if (plan.plan_class == PlanClass::Swarm) on[family] = in_swarm;
    if (plan.plan_class == PlanClass::Hostile) on[family] = half.chance(500'000) && in_swarm;
  }
  return on;
}

}  // namespace

void draw_basic_faults(Plan& plan) {
  const Families on = draw_families(plan);
  for (std::size_t family = 0; family < family_count; ++family) {
    if (on[family] && !phones_alone(plan)) FaultDraw(plan, static_cast<Family>(family)).fill();
  }
}

}  // namespace chasqui::sim
