#include "core/backup/recovery_point.h"

#include <algorithm>
#include <tuple>

#include "core/base/check.h"
#include "proto/log.pb.h"

namespace chasqui::backup {
namespace {

using Reason = Holdback::Reason;

constexpr std::int64_t clock_skew_ms_max = 60'000;

bool is_plausible(std::int64_t time_ms, WallTime now) {
  return time_ms <= now.ms + clock_skew_ms_max;
}

std::int64_t whole_second(std::int64_t time_ms) {
  return time_ms / 1'000 * 1'000;
}

// Times are printed in whole seconds, so a backup counts as started from the beginning of its second.
bool had_started(const ShardSnapshot& snapshot, std::int64_t time_ms) {
  return whole_second(snapshot.started_ms) <= time_ms;
}

// The latest whole second up to `time_ms` to which the shard can be restored.
std::optional<std::int64_t> latest_restorable(const ShardInventory& shard, std::int64_t time_ms, WallTime now) {
  std::optional<std::int64_t> latest;
  for (const ShardSnapshot& snapshot : shard.snapshots) {
    if (snapshot.fault) continue;
    const std::int64_t until = whole_second(std::min(time_ms, complete_until(shard, snapshot, now)));
    if (until > 0 && (snapshot.log_time_ms <= until || had_started(snapshot, until)))
      latest = std::max(latest.value_or(until), until);
  }
  return latest;
}

// After a gap, a shard's restorable times are not one interval. The earliest of the shards' latest times can therefore
// fall into another shard's gap, and the search continues below that gap.
std::optional<std::int64_t> latest_common_time(const Inventory& inventory, WallTime now) {
  if (inventory.newest_complete() == nullptr || inventory.shards.empty()) return std::nullopt;
  std::int64_t time_ms = INT64_MAX;
  for (bool has_moved = true; has_moved;) {
    has_moved = false;
    for (const ShardInventory& shard : inventory.shards) {
      if (shard.is_unused) continue;
      const std::optional<std::int64_t> latest = latest_restorable(shard, time_ms, now);
      if (!latest) return std::nullopt;
      CHASQUI_ASSERT(*latest <= time_ms, "the search only moves back, so it ends");
      has_moved = has_moved || *latest < time_ms;
      time_ms = *latest;
    }
  }
  return time_ms;
}

Holdback holdback_of(ShardId shard, const Fault& fault) {
  return {
      .reason = fault.is_missing ? Reason::MissingObject : Reason::DamagedObject, .shard = shard, .detail = fault.path};
}

// The newest head shows when the cluster was last known to run. Measuring lateness against it keeps the backup of a
// stopped or lost cluster from looking faulty.
const WriterState* newest_writer(const Inventory& inventory, WallTime now) {
  const WriterState* newest = nullptr;
  for (const auto& [node, writer] : inventory.writers) {
    if (is_plausible(writer.time_ms, now) && (newest == nullptr || writer.time_ms > newest->time_ms)) newest = &writer;
  }
  return newest;
}

// A node that has just joined, or whose whole cluster has just started, gets time for its first round.
bool has_been_awaited(const Inventory& inventory, std::uint64_t node, std::int64_t late_before_ms) {
  return std::ranges::any_of(inventory.writers, [&](const auto& other) {
    const WriterState& writer = other.second;
    const auto since = writer.members_since_ms.find(node);
    return writer.time_ms >= late_before_ms && since != writer.members_since_ms.end() && since->second < late_before_ms;
  });
}

void add_holdbacks(ShardId id, const ShardInventory& shard, std::int64_t late_before_ms, WallTime now,
                   std::vector<Holdback>& holdbacks) {
  const bool is_newest_faulty = !shard.snapshots.empty() && shard.snapshots.back().fault;
  if (is_newest_faulty) holdbacks.push_back(holdback_of(id, *shard.snapshots.back().fault));
  const std::optional<std::int64_t> latest = latest_restorable(shard, INT64_MAX, now);
  // A follower's snapshot is only as recent as its last entry. It needs a leader's watermark, and not another snapshot.
  // After the clock was set back, a new snapshot is the quickest way to a restorable time.
  const ShardSnapshot* intact = shard.newest_intact_snapshot();
  if (!latest && (intact == nullptr || intact->started_ms > now.ms)) {
    if (!is_newest_faulty) holdbacks.push_back({.reason = Reason::NoSnapshot, .shard = id});
    return;
  }
  const std::vector<IndexRange> missing = shard.missing_up_to(shard.end());
  if (missing.empty()) {
    const IndexRange waiting =
        shard.early_end() > shard.end() ? IndexRange{shard.end() + 1, shard.early_end()} : IndexRange();
    if (!latest || *latest < late_before_ms)
      holdbacks.push_back(
          {.reason = Reason::NotArchived, .shard = id, .entries = waiting, .time_ms = latest.value_or(0)});
    return;
  }
  const IndexRange hole = missing.front();
  const auto faulty = std::ranges::find_if(shard.extents, [hole](const Extent& extent) {
    return extent.fault && extent.first <= hole.first && hole.first <= extent.last;
  });
  holdbacks.push_back(faulty == shard.extents.end() ? Holdback{.reason = Reason::Gap, .shard = id, .entries = hole}
                                                    : holdback_of(id, *faulty->fault));
}

}  // namespace

std::int64_t complete_until(const ShardInventory& shard, const ShardSnapshot& snapshot, WallTime now) {
  return complete_until(shard, snapshot, shard.reach(snapshot.watermark.index), now);
}

// The watermark with the highest index is the most recent one. Comparing times instead would let one wrong clock win
// until its date has passed.
std::int64_t complete_until(const ShardInventory& shard, const ShardSnapshot& snapshot, std::uint64_t reach,
                            WallTime now) {
  const auto rank = [now](const Watermark& one) {
    return std::tuple(one.time_ms != 0, one.index, is_plausible(one.time_ms, now), one.time_ms);
  };
  Watermark best = snapshot.watermark;
  const auto consider = [&](const Watermark& one) {
    if (one.index <= reach && rank(one) > rank(best)) best = one;
  };
  for (const Extent& extent : shard.extents) consider(extent.watermark);
  for (const Watermark& watermark : shard.watermarks) consider(watermark);
  return best.time_ms;
}

RecoveryPoint recovery_point(const Inventory& inventory, WallTime now) {
  RecoveryPoint point{latest_common_time(inventory, now), {}};
  const WriterState* newest = newest_writer(inventory, now);
  // One more second, because restorable times are rounded down.
  const std::int64_t late_before_ms =
      newest == nullptr ? 0 : newest->time_ms - intervals_until_late * newest->interval_ms - 1'000;
  for (const std::uint64_t node : inventory.members) {
    const auto writer = inventory.writers.find(node);
    const std::int64_t time_ms = writer == inventory.writers.end() ? 0 : writer->second.time_ms;
    if (time_ms < late_before_ms && has_been_awaited(inventory, node, late_before_ms))
      point.holdbacks.push_back({.reason = Reason::AbsentNode, .node = node, .time_ms = time_ms});
  }
  for (const auto& [node, writer] : inventory.writers) {
    if (!writer.file_error.empty() && writer.time_ms >= late_before_ms && is_plausible(writer.time_ms, now))
      point.holdbacks.push_back({.reason = Reason::UnreadableAttachment, .node = node, .detail = writer.file_error});
  }
  for (const ShardId shard : inventory.shard_ids())
    add_holdbacks(shard, inventory.shards[shard.value()], late_before_ms, now, point.holdbacks);
  CHASQUI_ASSERT(!point.time_ms || *point.time_ms % 1'000 == 0, "the printed time is the computed one");
  return point;
}

const ShardSnapshot* choose_snapshot(const ShardInventory& shard, std::int64_t time_ms, std::uint64_t below,
                                     WallTime now) {
  const ShardSnapshot* later = nullptr;
  const ShardSnapshot* incomplete = nullptr;
  const ShardSnapshot* last_resort = nullptr;  // after a clock was set back, no snapshot may seem to reach the time
  for (auto snapshot = shard.snapshots.rbegin(); snapshot != shard.snapshots.rend(); ++snapshot) {
    if (snapshot->backup >= below) continue;
    const bool reaches_later = later != nullptr && shard.reach(snapshot->watermark.index) >= later->watermark.index;
    const bool is_complete = !snapshot->fault && (reaches_later || complete_until(shard, *snapshot, now) >= time_ms);
    if (snapshot->log_time_ms > time_ms) {
      if (!had_started(*snapshot, time_ms)) continue;
      if (is_complete) later = &*snapshot;
      if (!snapshot->fault) last_resort = &*snapshot;
    } else if (is_complete) {
      return &*snapshot;
    } else if (incomplete == nullptr) {
      incomplete = &*snapshot;
    }
  }
  if (later != nullptr) return later;
  return incomplete != nullptr ? incomplete : last_resort;
}

RaftIndex replay_limit(const ShardInventory& shard, const ShardSnapshot& snapshot, std::int64_t time_ms, WallTime now) {
  const std::uint64_t reach = shard.reach(snapshot.watermark.index);
  return RaftIndex(shard.is_early(reach + 1) && complete_until(shard, snapshot, now) >= time_ms ? reach : UINT64_MAX);
}

// An extent that was archived before the time belongs to the restore, whatever dates its entries have.
RestoreCut::RestoreCut(const ShardInventory& shard, std::int64_t time_ms) : time_ms_(time_ms) {
  for (const Extent& extent : shard.extents) {
    if (extent.watermark.time_ms != 0 && extent.watermark.time_ms <= time_ms)
      last_ = std::max(last_, RaftIndex(extent.watermark.index));
  }
}

void RestoreCut::add(RaftIndex index, const format::Segment::Entry& entry) {
  CHASQUI_ASSERT(!previous_ || index == previous_.next(), "entries come in order and without a gap");
  previous_ = index;
  log::Entry parsed;
  if (entry.has_command() && parsed.ParseFromString(entry.command()) && parsed.log_time_ms() <= time_ms_)
    last_ = std::max(last_, index);
}

}  // namespace chasqui::backup
