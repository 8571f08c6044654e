#include "sim/plan/plan_cluster.h"

#include <algorithm>
#include <array>
#include <string_view>

#include "core/base/levels.h"
#include "sim/draw.h"
#include "sim/plan/plan_cells.h"
#include "sim/plan/plan_changes.h"
#include "sim/plan/plan_stores.h"
#include "sim/plan/plan_zones.h"
#include "sim/plan/windows.h"

namespace chasqui::sim {
namespace {

// Shares of the seeds whose topology is not fixed. Each includes the next.
constexpr std::uint64_t clusters_ppm = 550'000;
constexpr std::uint64_t changing_ppm = 120'000;
constexpr std::uint64_t cells_ppm = 50'000;
// Of the clusters' seeds: an hour, most of which one shard has no quorum.
constexpr std::uint64_t long_runs_ppm = 10'000;

bool is_long_run(const Plan& plan) {
  return plan.seconds >= long_run_seconds;
}

// Families of faults between nodes. Their numbers are the entity of their draws: a new one goes to the end.
enum class ClusterFamily : std::uint8_t { Partitions, Links, Together, Count };
constexpr std::size_t cluster_family_count = static_cast<std::size_t>(ClusterFamily::Count);

// What a partition looks like.
enum class Shape : std::uint8_t { TwoSides, Alone, Deaf, Mute, OneLink, OneWay, Bridge, Flapping, Swizzle, Count };

class ClusterFaultDraw {
 public:
  ClusterFaultDraw(Plan& plan, ClusterFamily family)
      : plan_(plan),
        family_(family),
        dice_(plan.seed, Concern::ClusterPlan, 1000 + static_cast<std::uint64_t>(family)),
        end_(Time{plan.seconds} * second) {}

  void fill() {
    const Time gap = static_cast<Time>(dice_.log_roll(1'000, 20'000)) * millisecond;
    const Time first = static_cast<Time>(dice_.roll(1'000, 8'000)) * millisecond;
    draw_windows(plan_, dice_, first, gap, [this](Time at) { return story(at); });
  }

 private:
  std::uint32_t node() { return static_cast<std::uint32_t>(dice_.roll(0, plan_.nodes - 1)); }
  Time drawn_ms(std::uint64_t low, std::uint64_t high) {
    return static_cast<Time>(dice_.log_roll(low, high)) * millisecond;
  }
  void add(Item item) {
    if (item.at < end_) plan_.items.push_back(std::move(item));
  }

  // Returns for how long nothing more of the kind should come.
  Time story(Time at) {
    if (family_ == ClusterFamily::Partitions) return partition(at);
    if (family_ == ClusterFamily::Together) return together(at);
    const bool breaks = dice_.chance(500'000);
    Item item{.at = at, .kind = breaks ? ItemKind::LinkBreak : ItemKind::LinkStall, .subject = node()};
    item.object = node();
    item.length = drawn_ms(100, 30'000);
    item.size = breaks ? dice_.roll(0, 1) : dice_.log_roll(2, 5'000);
    add(item);
    return 0;
  }

  Time partition(Time at) {
    const auto shape = static_cast<Shape>(dice_.roll(0, static_cast<std::uint64_t>(Shape::Count) - 1));
    Time length = drawn_ms(100, 60'000);
    if (dice_.chance(100'000)) length = end_;  // it never heals before the end
    Item item{.at = at, .kind = ItemKind::Isolate, .subject = node(), .length = length};
    const std::uint32_t other = node();
    const std::uint64_t bits = dice_.bits();
    switch (shape) {
      case Shape::TwoSides:
      case Shape::Bridge:
        item.kind = ItemKind::Split;
        item.object = shape == Shape::Bridge ? 1 : 0;
        item.size = bits % ((std::uint64_t{1} << std::min(plan_.nodes, split_bits)) - 1) + 1;
        break;
      case Shape::Alone: break;
      case Shape::Deaf: item.size = 1; break;
      case Shape::Mute: item.size = 2; break;
      case Shape::OneLink:
      case Shape::OneWay:
        item.kind = ItemKind::Cut;
        item.object = other;
        item.size = (shape == Shape::OneLink ? 1U : 0U) + (bits % 3 == 0 ? 2U : 0U);
        break;
      case Shape::Flapping: return flap(item);
      case Shape::Swizzle: return swizzle(at, length);
      case Shape::Count: return 0;
    }
    add(item);
    return length / 2;
  }

  Time flap(Item item) {
    const Time period = drawn_ms(200, 5'000);
    const Time last = item.at + std::min(item.length, 30 * second);
    const Time first = item.at;
    for (int times = 0; item.at < last && times < 20; ++times) {
      item.length = period / 2;
      add(item);
      item.at += period;
    }
    return item.at - first;
  }

  // FoundationDB's: half of the nodes are cut off one by one, and come back in another order.
  Time swizzle(Time at, Time length) {
    const Time most = std::min(length, 30 * second);
    for (std::uint32_t i = 0; i < plan_.nodes; ++i) {
      const Time begins = static_cast<Time>(dice_.roll(0, static_cast<std::uint64_t>(most)));
      const Time ends = static_cast<Time>(dice_.roll(0, static_cast<std::uint64_t>(most)));
      if (!dice_.chance(500'000)) continue;
      add({.at = at + begins, .kind = ItemKind::Isolate, .subject = i, .length = most - begins + ends});
    }
    return 2 * most;
  }

  // Several nodes die at once or one after the other, or stand still together.
  Time together(Time at) {
    const std::uint64_t choice = dice_.roll(0, 99);
    const Time down = drawn_ms(100, 20'000);
    const std::uint32_t first = node();
    if (choice < 25) {  // a rolling restart
      const Time pace = down / 2 + drawn_ms(500, 5'000);
      for (std::uint32_t i = 0; i < plan_.nodes; ++i) {
        add({.at = at + pace * Time{i},
             .kind = ItemKind::Crash,
             .subject = (first + i) % plan_.nodes,
             .length = down / 2});
      }
      return pace * Time{plan_.nodes};
    }
    const auto kind = choice < 75 ? ItemKind::Crash : ItemKind::Pause;
    const std::uint64_t half = std::max<std::uint64_t>(1, (plan_.nodes - 1) / 2);
    const std::uint64_t count = choice < 60 ? half : dice_.roll(1, plan_.nodes);
    for (std::uint64_t i = 0; i < count; ++i) {
      const auto late = static_cast<Time>(dice_.roll(0, 200)) * millisecond;
      const auto subject = static_cast<std::uint32_t>((first + i) % plan_.nodes);
      add({.at = at + late, .kind = kind, .subject = subject, .length = down});
    }
    return down;
  }

  Plan& plan_;
  ClusterFamily family_;
  Dice dice_;
  Time end_;
};

// Some nodes begin with an old program, and get the new one in turn. One may go back and forth on the way, and one may
// never get it.
void upgrade(Plan& plan) {
  Dice dice(plan.seed, Concern::ClusterPlan, 9);
  const bool on = dice.chance(250'000);
  const std::uint64_t percent = dice.roll(2, 50);
  const auto pace = static_cast<Time>(dice.log_roll(200, 15'000)) * millisecond;
  const auto down = static_cast<Time>(dice.log_roll(100, 5'000)) * millisecond;
  const std::uint64_t first = dice.roll(0, plan.nodes - 1);
  const std::uint64_t old = dice.roll(1, plan.nodes);
  const bool goes_back = dice.chance(300'000);
  const bool one_stays = dice.chance(200'000);
  if (!on || plan.nodes > dozens_most || !make_room(plan)) return;
  constexpr std::uint32_t released_levels[] = {1, 7, 9, 16};
  const std::uint32_t old_level = released_levels[dice.roll(0, std::size(released_levels) - 1)];
  plan.knobs.old_level = old_level;
  Time at = Time{plan.seconds} * second / 100 * static_cast<Time>(percent);
  const auto restart = [&](std::uint64_t node, std::uint32_t level) {
    const auto subject = static_cast<std::uint32_t>((first + node) % plan.nodes);
    plan.items.push_back({.at = at, .kind = ItemKind::Upgrade, .subject = subject, .length = down, .size = level});
    at += down + pace;
  };
  for (std::uint64_t node = 0; node < old; ++node) {
    const bool stays = one_stays && node + 1 == old;
    restart(node, stays ? old_level : levels::newest);
    if (!goes_back || node > 0 || stays) continue;
    restart(node, old_level);
    restart(node, levels::newest);
  }
}

// Leaders that are cut off while people go on reading there (world/partings.h).
void part_leaders(Plan& plan) {
  Dice dice(plan.seed, Concern::ClusterPlan, 10);
  const bool has_groups = std::ranges::find(plan.items, ItemKind::Group, &Item::kind) != plan.items.end();
  const bool on = dice.chance(has_groups ? 600'000 : 250'000);
  const std::uint64_t count = dice.roll(2, 12);
  const auto kind = static_cast<std::uint64_t>(dice.chance(500'000) ? 0 : 1);
  if (!on || !make_room(plan)) return;
  const auto end = static_cast<std::uint64_t>(plan.seconds) * 1'000;
  for (std::uint64_t i = 0; i < count; ++i) {
    Item item{.at = static_cast<Time>(dice.roll(std::min<std::uint64_t>(5'000, end / 2), end)) * millisecond,
              .kind = ItemKind::LeaderParts};
    item.object = static_cast<std::uint32_t>(dice.roll(0, 0xffffffff));
    item.length = static_cast<Time>(dice.roll(1'000, 2'500)) * millisecond;
    item.size = kind == 0 ? 0 : dice.roll(1, 2);
    plan.items.push_back(std::move(item));
  }
}

// States in many parts, so that something may come between them.
void cut_streams_small(Plan& plan) {
  Dice dice(plan.seed, Concern::ClusterPlan, 12);
  const bool on = dice.chance(500'000);
  const std::uint64_t bytes = dice.log_roll(4'000, 60'000);
  if (on && plan.plan_class == PlanClass::Swarm) plan.limits.stream_part_bytes = bytes;
}

// Where states come in parts, one node misses more than the log keeps: else few runs would send any.
void fall_behind_the_log(Plan& plan) {
  Dice dice(plan.seed, Concern::ClusterPlan, 14);
  const bool on = dice.chance(500'000);
  const Time at = Time{plan.seconds} * second / 100 * static_cast<Time>(dice.roll(40, 60));
  const auto node = static_cast<std::uint32_t>(dice.roll(0, plan.nodes - 1));
  const auto length = static_cast<Time>(dice.roll(12, 20)) * second;
  const std::uint64_t part_bytes = dice.log_roll(2'000, 8'000);
  if (!on || plan.limits.stream_part_bytes == Limits().stream_part_bytes) return;
  plan.limits.stream_part_bytes = part_bytes;
  plan.limits.log_trailing_entries = 1;
  plan.items.push_back({.at = at, .kind = ItemKind::Isolate, .subject = node, .length = length});
}

// With the default retention, only a new replica copies a shard. In some runs a copy also outlasts the log in memory.
void limit_log_retention(Plan& plan) {
  Dice dice(plan.seed, Concern::ClusterPlan, 95);
  const std::uint64_t choice = dice.roll(0, 9);
  const bool is_slow = dice.chance(500'000);
  if (plan.plan_class == PlanClass::Calm) return;
  if (choice < 5) plan.limits.log_retention_ms = choice < 4 ? 0 : 5'000;
  if (choice == 0) plan.knobs.disk_kb = 200;
  if (is_slow && plan.limits.stream_part_bytes <= 8'000) {
    plan.limits.stream_bytes_per_s = 20 * plan.limits.stream_part_bytes;
    plan.limits.log_tails_bytes_max = 65'536;
  }
}

// Crashes amid what a stream does.
void aim_at_streams(Plan& plan) {
  Dice dice(plan.seed, Concern::ClusterPlan, 6);
  static constexpr std::array<std::string_view, 6> marks{"state_ingested",   "state_staged",   "stream_goes_on",
                                                         "install_given_up", "stream_refused", "backlog_sent"};
  const bool on = dice.chance(300'000);
  const std::uint64_t count = dice.roll(1, 4);
  if (on && plan.plan_class == PlanClass::Swarm) aim_crashes(plan, dice, marks, count);
}

// A shard without a quorum, for short or for the rest of the run. So that it matters to others soon, some have room for
// little that is owed.
class Quorums {
 public:
  explicit Quorums(Plan& plan) : plan_(plan), dice_(plan.seed, Concern::ClusterPlan, 4) {}

  void fill() {
    const bool rarely = dice_.chance(250'000);
    const std::uint64_t room = dice_.roll(0, 3);
    const Time gap = static_cast<Time>(dice_.log_roll(2'000, 60'000)) * millisecond;
    const Time first = static_cast<Time>(dice_.roll(1'000, 15'000)) * millisecond;
    if (plan_.plan_class != PlanClass::Swarm || plan_.shards < 2) return;
    if (is_long_run(plan_)) {
      add(minute, Time{plan_.seconds} * second - 2 * minute);
    } else if (rarely) {
      draw_windows(plan_, dice_, first, gap, [this](Time at) { return lose_one(at); });
    } else {
      return;
    }
    static constexpr std::array<std::uint64_t, 4> rooms{64, 1'024, 65'536, 200};
    plan_.limits.feed_outstanding_items_max = rooms[room];
    // What is parked is sent in such batches, each of which takes a second and more.
    plan_.limits.feed_batch_items_max = std::max<std::uint64_t>(plan_.limits.feed_batch_items_max, 256);
  }

 private:
  static constexpr Time minute = 60 * second;

  void add(Time at, Time length) {
    const auto shard = static_cast<std::uint32_t>(dice_.roll(0, plan_.shards - 1));
    plan_.items.push_back({.at = at, .kind = ItemKind::NoQuorum, .object = shard, .length = length});
  }
  Time lose_one(Time at) {
    const bool for_good = dice_.chance(150'000);
    const Time drawn = static_cast<Time>(dice_.log_roll(1'000, 120'000)) * millisecond;
    const Time length = for_good ? Time{plan_.seconds} * second : drawn;
    add(at, length);
    return length;
  }

  Plan& plan_;
  Dice dice_;
};

void draw_links(Plan& plan) {
  Dice dice(plan.seed, Concern::ClusterPlan, 2);
  static constexpr std::array<std::uint64_t, 4> queues{8, 256, 65'536, 1'000};
  const bool far = dice.chance(200'000);
  const std::uint64_t zone = dice.log_roll(100, 800);
  const std::uint64_t region = dice.log_roll(1'000, 40'000);
  const bool drops = dice.chance(500'000);
  const std::uint64_t queue = queues[dice.roll(0, 3)];
  plan.knobs.peer_us = far ? region : zone;
  if (plan.plan_class == PlanClass::Calm) return;
  plan.knobs.peer_keeps = drops ? 0 : 1;
  if (plan.plan_class == PlanClass::Swarm) plan.knobs.peer_queue_kb = queue;
}

// Where a node stands still for a while, somebody there speaks, goes on at another node, and logs out there.
void log_out_behind_pauses(Plan& plan) {
  constexpr Time takes_at_least = 6 * second;  // to be out, in again, and to have said it once more
  Dice dice(plan.seed, Concern::ClusterPlan, 9);
  std::vector<Item> items;
  for (const Item& pause : plan.items) {
    if (pause.kind != ItemKind::Pause || pause.length < takes_at_least || !dice.chance(300'000)) continue;
    Item item{.at = pause.at + 100 * millisecond, .kind = ItemKind::LogOut, .subject = pause.subject, .size = 1};
    item.object = static_cast<std::uint32_t>(dice.roll(0, 0xffff));
    items.push_back(item);
    item.at += 400 * millisecond;
    item.size = 2;
    items.push_back(item);
  }
  plan.items.insert(plan.items.end(), items.begin(), items.end());
}

// Devices are ended while their node hears nothing of it, and the others have given up their links to it.
void end_devices_behind_cuts(Plan& plan) {
  Dice dice(plan.seed, Concern::ClusterPlan, 13);
  const bool on = dice.chance(700'000) && plan.owners.size() > plan.people;
  const Time at = Time{plan.seconds} * second / 100 * static_cast<Time>(dice.roll(20, 60));
  const auto node = static_cast<std::uint32_t>(dice.roll(0, plan.nodes - 1));
  if (!on || plan.plan_class != PlanClass::Swarm) return;
  plan.items.push_back({.at = at, .kind = ItemKind::Isolate, .subject = node, .length = 14 * second});
  plan.items.push_back({.at = at + 12 * second, .kind = ItemKind::EndDevice, .subject = node, .size = 1});
}

}  // namespace

PlanOverrides with_drawn_changes(std::uint64_t seed, PlanOverrides overrides) {
  if (overrides.nodes || overrides.unconnected || overrides.changing) return overrides;
  const std::uint64_t bits = Dice(seed, Concern::ClusterPlan, 1).bits();  // the draw that decides on a cluster
  overrides.changing = chance_ppm(bits, changing_ppm);
  overrides.cells = chance_ppm(bits, cells_ppm);
  return overrides;
}

void draw_stopped_clocks(Plan& plan) {
  if (!plan.is_cluster() || !Dice(plan.seed, Concern::ClusterPlan, 96).chance(250'000)) return;
  for (Item& item : plan.items) {
    if (item.kind == ItemKind::Pause) item.size = 1;
  }
}

void draw_cluster_size(Plan& plan, const PlanOverrides& overrides) {
  Dice dice(plan.seed, Concern::ClusterPlan, 1);
  const bool drawn = dice.chance(clusters_ppm);
  const std::uint64_t choice = dice.roll(0, 99);
  const std::uint64_t many = dice.roll(6, 9);
  const bool paired = dice.chance(150'000);
  const std::uint64_t spread = dice.bits();
  if (overrides.unconnected) return;
  if (!overrides.nodes && !drawn && !overrides.changing) return;
  std::uint64_t nodes = choice < 60 ? 3 : choice < 85 ? 5 : many;
  if (overrides.changing) nodes = paired ? between(spread, 8, 10) : between(spread, 4, 7);  // room to move
  if (overrides.cells && !paired) nodes = between(spread, 4, 10);                           // room for three regions
  if (overrides.nodes) nodes = between(spread, *overrides.nodes, overrides.nodes_most.value_or(*overrides.nodes));
  plan.nodes = static_cast<std::uint32_t>(std::max<std::uint64_t>(1, nodes));
  if (plan.nodes == 1) return;
  plan.knobs.cluster = 1;
  if (paired && !overrides.nodes) plan.nodes = std::max(6U, plan.nodes / 2 * 2);
  if (paired && plan.nodes >= 6 && plan.nodes % 2 == 0) plan.knobs.per_process = 2;
  draw_links(plan);
  draw_zones(plan);
}

void draw_cluster_faults(Plan& plan, const PlanOverrides& overrides) {
  if (!plan.is_cluster()) return;
  // Where a hop takes 100 ms nothing can be agreed on in time; and clocks that part by 10 s stop their shards.
  plan.knobs.round_ns = std::min<std::uint64_t>(plan.knobs.round_ns, 10'000'000);
  plan.knobs.drift_ppm = std::min<std::uint64_t>(plan.knobs.drift_ppm, 10'000);
  Dice dice(plan.seed, Concern::ClusterPlan, 3);
  const bool instead = dice.chance(500'000);
  const std::uint64_t only = dice.roll(0, cluster_family_count - 1);
  for (std::size_t family = 0; family < cluster_family_count; ++family) {
    const bool in_swarm = dice.chance(500'000);
    const bool rather = dice.chance(500'000);
    bool on = false;
    if (plan.plan_class == PlanClass::Single) on = instead && family == only;
    if (plan.plan_class == PlanClass::Swarm) on = in_swarm;
    if (plan.plan_class == PlanClass::Hostile) on = in_swarm && rather;
    if (!on) continue;
    if (plan.plan_class == PlanClass::Single) leave_only_sends(plan);
    ClusterFaultDraw(plan, static_cast<ClusterFamily>(family)).fill();
  }
  cut_streams_small(plan);
  fall_behind_the_log(plan);
  limit_log_retention(plan);
  if (!overrides.points_off) aim_at_streams(plan);
  spoil_stores(plan, !overrides.points_off);
  upgrade(plan);
  part_leaders(plan);
  Quorums(plan).fill();
  log_out_behind_pauses(plan);
  end_devices_behind_cuts(plan);
  lose_zones(plan);
  if (overrides.changing) draw_changes(plan, !overrides.points_off);
  if (overrides.cells) draw_cells(plan, !overrides.points_off);
}

std::uint32_t draw_shards(const Plan& plan, std::uint32_t few) {
  if (!plan.is_large_cluster()) return few;
  if (plan.nodes > dozens_most) return plan.nodes;
  return Dice(plan.seed, Concern::ClusterPlan, 15).chance(500'000) ? few : plan.nodes;
}

bool draw_long_run(const Plan& plan, const PlanOverrides& overrides) {
  Dice dice(plan.seed, Concern::ClusterPlan, 5);
  const bool drawn = dice.chance(long_runs_ppm);
  return drawn && plan.is_cluster() && plan.nodes <= dozens_most && plan.plan_class == PlanClass::Swarm &&
         !overrides.seconds;
}

}  // namespace chasqui::sim
