#include "sim/plan/lasting_faults.h"

#include <algorithm>
#include <array>
#include <iterator>
#include <vector>

#include "sim/draw.h"
#include "sim/slowness.h"

namespace chasqui::sim {
namespace {

constexpr Time until_healed = 7'200 * second;  // longer than any plan
// The links' timeouts and ProgressRule::recovery pass first, and then requests and their deliveries are judged.
constexpr Time recovery_time = 18 * second;
constexpr Time judged_time = 16 * second;
constexpr std::size_t deeds_max = 150;

class LastingFaults {
 public:
  explicit LastingFaults(Plan& plan)
      : plan_(plan),
        dice_(plan.seed, Concern::LastingFaults, 0),
        begin_(Time{plan.seconds} * second),
        processes_(plan.process_of(plan.nodes - 1) + 1) {}

  void fill() {
    const std::vector<Item> deeds = earlier_deeds();
    end_earlier_faults();
    const std::size_t first_fault = plan_.items.size();
    const std::uint64_t kinds = dice_.chance(500'000) ? 1U << dice_.roll(0, 3) : dice_.roll(1, 15);
    if ((kinds & 1U) != 0) cut_links();
    if ((kinds & 2U) != 0) lose_a_node();
    if ((kinds & 4U) != 0) slow_disks();
    if ((kinds & 8U) != 0) slow_a_processor();
    if (dice_.chance(300'000)) {  // A node restarts under these faults.
      Item& restart = add(ItemKind::Crash, any(processes_));
      restart.at += second;
      restart.length = 100 * millisecond;
    }
    if (dice_.chance(100'000) && plan_.shards > 1) add(ItemKind::NoQuorum, 0).object = any(plan_.shards);

    const Time length = (recovery_time + 16 * delay_ + judged_time) / second * second;
    // Items that were drawn for after the healing must still not happen.
    for (std::size_t i = 0; i < first_fault; ++i) {
      if (plan_.items[i].mark.empty() && plan_.items[i].at >= begin_) plan_.items[i].at += length;
    }
    if (has(ItemKind::WallJump) || plan_.seconds > 300) add(ItemKind::SetClocks, 0).length = 0;
    repeat(deeds, length);
    plan_.knobs.lasting_from_s = plan_.seconds;
    plan_.seconds += static_cast<std::uint32_t>(length / second);
  }

 private:
  std::uint32_t any(std::uint32_t count) { return static_cast<std::uint32_t>(dice_.roll(0, count - 1)); }
  std::uint32_t node_of(std::uint32_t process) const {
    return process * static_cast<std::uint32_t>(plan_.knobs.per_process);
  }
  bool has(ItemKind kind) const { return std::ranges::count(plan_.items, kind, &Item::kind) > 0; }

  Item& add(ItemKind kind, std::uint32_t process) {
    const Time at = begin_ + static_cast<Time>(dice_.roll(0, 1'000)) * millisecond;
    return plan_.items.emplace_back(Item{.at = at, .kind = kind, .subject = node_of(process), .length = until_healed});
  }

  // Some earlier faults that are still in effect last too. They combine in ways that are not drawn here.
  void end_earlier_faults() {
    using enum ItemKind;
    constexpr std::array may_last{Crash, Pause, SlowDisk, SlowCpu, Cut, Isolate, Split, NoQuorum};
    constexpr std::array must_end{PowerCut, StuckDisk, StuckPrefetch, FullDisk, SyncError, FrozenClock, LinkStall,
                                  Stop,     Upgrade,   Degrade,       Wipe,     Rot,       Destination};
    for (Item& item : plan_.items) {
      if (!item.mark.empty() || item.at >= begin_ || item.at + item.length <= begin_) continue;
      const bool is_unnoticed = item.kind == Cut && (item.size & 2U) != 0;  // A real link times out.
      if (std::ranges::count(may_last, item.kind) > 0) {
        item.length = dice_.chance(200'000) && !is_unnoticed ? until_healed : begin_ - item.at;
      } else if (std::ranges::count(must_end, item.kind) > 0) {
        item.length = begin_ - item.at;
      }
    }
  }

  void cut(std::uint32_t from, std::uint32_t to) {
    Item& item = add(ItemKind::Cut, from);
    item.object = node_of(to);
    item.size = dice_.chance(700'000) ? 1 : 0;  // in both directions, or in one
  }

  void cut_links() {
    const std::uint64_t shape = dice_.roll(0, 11);
    const std::uint32_t one = any(processes_);
    if (shape >= 10) {  // a link that connects again and again, but carries nothing
      cut(one, (one + 1) % processes_);
      plan_.items.back().size = 5;
    } else if (shape < 4) {  // two racks, and a node that reaches both
      Item& split = add(ItemKind::Split, one);
      split.object = 1;
      split.size = dice_.bits() >> 1U;
      const auto bit = [&](std::uint32_t offset) {
        return std::uint64_t{1} << (one + offset) % processes_ % split_bits;
      };
      split.size = (split.size | bit(1)) & ~bit(2);
    } else if (shape < 5) {
      add(ItemKind::Isolate, one).size = dice_.roll(0, 2);
    } else if (shape < 7) {  // a node that keeps a single link
      for (std::uint32_t offset = 2; offset < processes_; ++offset) cut(one, (one + offset) % processes_);
    } else {
      for (std::uint64_t left = dice_.log_roll(1, 2 * std::uint64_t{processes_}); left > 0; --left) {
        const std::uint32_t from = any(processes_);
        cut(from, any(processes_));
      }
    }
  }

  void lose_a_node() {
    constexpr std::array kinds{ItemKind::Crash, ItemKind::Crash, ItemKind::Pause, ItemKind::StuckDisk};
    const ItemKind kind = kinds[any(kinds.size())];
    add(kind, any(processes_)).at += second;  // It needs an election under the other faults.
  }

  void degrade(std::uint32_t process, Slowness::Kind kind, std::uint64_t delay_ms) {
    Item& item = add(ItemKind::Degrade, process);
    item.object = static_cast<std::uint32_t>(kind);
    item.size = delay_ms;
    // A shard must still commit more than a few commands in each of its rounds.
    plan_.limits.raft_entry_commands_max = std::max<std::uint64_t>(plan_.limits.raft_entry_commands_max, 256);
    plan_.limits.feed_batch_items_max = std::max<std::uint64_t>(plan_.limits.feed_batch_items_max, 256);
  }

  void slow_disks() {
    const std::uint64_t delay_ms = dice_.chance(500'000) ? dice_.roll(500, 1'200) : dice_.log_roll(20, 500);
    const bool are_all_slow = dice_.chance(600'000);
    const std::uint32_t one = any(processes_);
    for (std::uint32_t process = 0; process < processes_; ++process) {
      if (are_all_slow || process == one) degrade(process, Slowness::Kind::Disk, delay_ms);
    }
    delay_ += static_cast<Time>(delay_ms) * millisecond;
  }

  void slow_a_processor() {
    const std::uint32_t process = any(processes_);
    if (dice_.chance(300'000)) {
      add(ItemKind::SlowCpu, process).size = dice_.log_roll(2, 50);
      return;
    }
    const std::uint64_t delay_ms = dice_.log_roll(20, 300);
    degrade(process, dice_.chance(500'000) ? Slowness::Kind::Starved : Slowness::Kind::Busy, delay_ms);
    delay_ += static_cast<Time>(delay_ms) * millisecond;
  }

  std::vector<Item> earlier_deeds() const {
    using enum ItemKind;
    constexpr std::array kinds{Send, GroupTalk, Ask, File, Fetch, Api};
    std::vector<Item> deeds;
    std::ranges::copy_if(plan_.items, std::back_inserter(deeds),
                         [&](const Item& item) { return std::ranges::count(kinds, item.kind) > 0; });
    return deeds;
  }

  // People go on as before, mostly in the time that is judged. Some devices reconnect, and one logs in again.
  void repeat(const std::vector<Item>& deeds, Time length) {
    const auto drawn_time = [&] {
      const Time span = dice_.chance(300'000) ? length : judged_time;
      return begin_ + length - 1 - static_cast<Time>(dice_.roll(0, static_cast<std::uint64_t>(span - second)));
    };
    const std::size_t count = std::min(deeds_max, deeds.size() * 30 / plan_.seconds);
    for (std::size_t i = 0; i < count; ++i) {
      Item deed = deeds[any(static_cast<std::uint32_t>(deeds.size()))];
      deed.at = drawn_time();
      if (deed.kind == ItemKind::Api) deed.object = static_cast<std::uint32_t>(dice_.bits());
      plan_.items.push_back(deed);
    }
    for (const ItemKind kind : {ItemKind::Break, ItemKind::Break, ItemKind::LogOut}) {
      const std::uint32_t device = any(static_cast<std::uint32_t>(plan_.owners.size()));
      plan_.items.push_back({.at = drawn_time(), .kind = kind, .subject = device});
    }
  }

  Plan& plan_;
  Dice dice_;
  Time begin_;
  std::uint32_t processes_;
  Time delay_ = 0;  // that the faults add to a sync or a step
};

}  // namespace

void draw_lasting_faults(Plan& plan) {
  const bool has_faults = plan.plan_class != PlanClass::Calm && plan.plan_class != PlanClass::Beyond;
  if (plan.is_cluster() && has_faults) LastingFaults(plan).fill();
}

}  // namespace chasqui::sim
