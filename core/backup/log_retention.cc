#include "core/backup/log_retention.h"

#include <algorithm>

#include "core/base/check.h"

namespace chasqui::backup {
namespace {

RaftIndex index_in(const std::map<ShardId, RaftIndex>& indexes, ShardId shard) {
  const auto found = indexes.find(shard);
  return found == indexes.end() ? RaftIndex() : found->second;
}

}  // namespace

void LogRetention::sample(Now now, const RoundRequest& request) {
  // An urgent round is not an interval.
  if (!samples_.empty() && now.mono - samples_.back().time < Duration{settings_.archive_interval.ns * 9 / 10}) return;
  Sample& sample = samples_.emplace_back(Sample{now.mono, {}, 0});
  for (const ReplicaPosition& replica : request.replicas) {
    sample.applied[replica.shard] = replica.applied;
    const std::uint64_t before = std::exchange(applied_bytes_[replica.shard], replica.applied_bytes);
    bytes_ += replica.applied_bytes - std::min(before, replica.applied_bytes);  // a new replica counts from 0
  }
  sample.bytes = bytes_;
  while (samples_.size() > intervals_min + 1 &&
         (samples_.size() > settings_.retained_intervals_max + 1 || request.is_disk_low ||
          bytes_ - samples_.front().bytes > settings_.retained_bytes_max)) {
    samples_.pop_front();
    given_up_ = samples_.front().applied;
  }
}

void LogRetention::set_archived(const Inventory& inventory) {
  for (const ShardId id : inventory.shard_ids()) {
    const ShardInventory& shard = inventory.shards[id.value()];
    archived_[id] = RaftIndex(std::min(shard.reach(shard.base()), shard.tail()));
  }
}

RaftIndex LogRetention::applied_before(std::size_t intervals, ShardId shard) const {
  if (samples_.size() <= intervals) return {};
  return index_in(samples_[samples_.size() - 1 - intervals].applied, shard);
}

// The last archived entry stays too: after a restart, it shows that the log and the archive are of the same history.
std::map<ShardId, RaftIndex> LogRetention::floors() const {
  std::map<ShardId, RaftIndex> floors;
  for (std::uint32_t number = 0; number < settings_.shards.value; ++number) floors[ShardId(number)] = {};
  if (!samples_.empty()) floors.insert(samples_.back().applied.begin(), samples_.back().applied.end());
  for (auto& [shard, floor] : floors) {
    const RaftIndex recent = applied_before(intervals_min, shard);
    floor = std::min(recent, std::max(index_in(archived_, shard), index_in(given_up_, shard)));
  }
  return floors;
}

void LogRetention::check_invariants() const {
  CHASQUI_ASSERT(samples_.size() <= std::max(settings_.retained_intervals_max, intervals_min) + 1,
                 "the logs keep entries for a bounded time");
  CHASQUI_ASSERT(std::ranges::is_sorted(samples_, {}, &Sample::time), "samples are in order");
  CHASQUI_ASSERT(std::ranges::is_sorted(samples_, {}, &Sample::bytes), "the count of bytes never decreases");
  CHASQUI_ASSERT(given_up_.empty() || samples_.size() > intervals_min, "nothing is given up early");
}

}  // namespace chasqui::backup
