#include "sim/plan/plan_integrity.h"

#include <algorithm>

#include "sim/draw.h"

namespace chasqui::sim {
namespace {

class IntegrityDraw {
 public:
  explicit IntegrityDraw(Plan& plan) : plan_(plan), dice_(plan.seed, Concern::Integrity, 1) {}

  void fill() {
    if (dice_.chance(400'000)) add_maintenance();
    if (plan_.plan_class != PlanClass::Swarm) return;
    if (dice_.chance(150'000)) add_wrong_clock_at_start();
    // A repair needs two other processes that run this version and do not fail permanently.
    const bool can_repair = plan_.is_cluster() && plan_.process_of(plan_.nodes - 1) >= 2 && !find(ItemKind::Upgrade) &&
                            !find(ItemKind::Vanish) && !find(ItemKind::Remove) && !find(ItemKind::Rot);
    if (!can_repair) return;
    if (dice_.chance(600'000)) return add_corruption();
    const bool is_simple = !plan_.changes() && !plan_.is_large_cluster() && plan_.knobs.per_process == 1 &&
                           !find(ItemKind::Wipe) && !find(ItemKind::LostFiles) && !find(ItemKind::RottenFiles);
    if (is_simple) add_anywhere(ItemKind::StaleDisk).length = length_ms(2'000, 15'000);
  }

 private:
  [[nodiscard]] std::optional<Item> find(ItemKind kind) const {
    const auto item = std::ranges::find(plan_.items, kind, &Item::kind);
    return item == plan_.items.end() ? std::nullopt : std::optional(*item);
  }
  Time length_ms(std::uint64_t least, std::uint64_t most) {
    return static_cast<Time>(dice_.log_roll(least, most)) * millisecond;
  }
  Time any_time() { return Time{plan_.seconds} * second / 1'000 * static_cast<Time>(dice_.roll(50, 950)); }
  std::uint32_t any_node() { return static_cast<std::uint32_t>(dice_.roll(0, plan_.nodes - 1)); }
  Item& add(ItemKind kind, Time at, std::uint32_t node) {
    return plan_.items.emplace_back(
        Item{.at = std::min(at, Time{plan_.seconds} * second - 1), .kind = kind, .subject = node});
  }
  Item& add_anywhere(ItemKind kind) {
    const Time at = any_time();
    return add(kind, at, any_node());
  }
  void add_sweeps(Time from, std::uint32_t node) {
    for (Time pass = 0; pass < 4; ++pass) add(ItemKind::Sweep, from + pass * 3 * second, node);
  }

  void add_maintenance() {
    plan_.limits.scrub_interval_ms = dice_.log_roll(20'000, 200'000);
    plan_.limits.scrub_bytes_per_s = dice_.log_roll(200'000, 8'000'000);
    add_anywhere(ItemKind::Verify);
    for (std::uint64_t left = dice_.roll(0, 4); left > 0; --left) add_anywhere(ItemKind::TrimLogs);
    const Time at = any_time();
    add_sweeps(at, any_node());
  }

  void add_wrong_clock_at_start() {
    Item& crash = add_anywhere(dice_.chance(500'000) ? ItemKind::PowerCut : ItemKind::Crash);
    crash.length = length_ms(200, 2'000);
    Item jump{.at = crash.at + millisecond, .kind = ItemKind::WallJump, .subject = crash.subject};
    jump.size = dice_.log_roll(3'600'000, 31'536'000'000);
    jump.object = dice_.chance(250'000) ? 1 : 0;
    plan_.items.push_back(jump);
    Item& correction = add(ItemKind::WallJump, jump.at + length_ms(3'000, 40'000), jump.subject);
    correction.size = jump.size;
    correction.object = 1 - jump.object;
  }

  // Just after another node has lost its disk, just before shards move, or at any time.
  void add_corruption() {
    const std::optional<Item> wipe = find(ItemKind::Wipe);
    if (wipe && plan_.knobs.per_process > 1) return;  // here a quarantine takes all stores of the process
    const std::optional<Item> move = find(ItemKind::Join) ? find(ItemKind::Join) : find(ItemKind::Drain);
    const Time at = wipe ? wipe->at + length_ms(100, 3'000) : move ? move->at : any_time();
    const auto founders = static_cast<std::uint32_t>(plan_.nodes - plan_.knobs.joiners * plan_.knobs.per_process);
    const std::uint32_t node = plan_.is_founder(1) ? any_node() % founders : 0;
    // An incomplete read ends the process, and then the other replicas must be a majority.
    const bool may_end_process = !wipe && plan_.is_founder(1);
    add(ItemKind::Corrupt, at, node).object = static_cast<std::uint32_t>(dice_.roll(0, may_end_process ? 2 : 1));
    add_sweeps(at, node);
    const Time verified_at = at + length_ms(1'000, 30'000);
    add(ItemKind::Verify, verified_at, any_node());
  }

  Plan& plan_;
  Dice dice_;
};

}  // namespace

void draw_integrity(Plan& plan) {
  const bool is_small = plan.nodes <= 48;  // each simulated snapshot copies a whole store
  if (is_small && plan.plan_class != PlanClass::Calm && plan.plan_class != PlanClass::Beyond)
    IntegrityDraw(plan).fill();
}

}  // namespace chasqui::sim
