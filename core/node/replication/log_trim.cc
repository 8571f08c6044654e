#include "core/node/replication/log_trim.h"

#include "core/base/check.h"
#include "core/node/replication/log_keeper.h"
#include "core/node/replication/proposals.h"
#include "core/node/replication/rows.h"
#include "core/node/shards.h"

namespace chasqui {
namespace {

constexpr Duration trim_step_every = milliseconds(100);
constexpr Duration trim_flush_every = seconds(5);
constexpr Duration trim_timeout = seconds(60);      // a replica may lack a leader, or be receiving a snapshot
constexpr Duration floor_awaited_for = seconds(1);  // A follower learns with the next heartbeat that nobody lacks them.

}  // namespace

void LogTrim::begin(Now now) {
  for (const Shard* shard : shards_.held()) targets_[shard->id] = {shard->machine.applied_index()};
  has_retained_ = false;
  due_ = flush_at_ = now.mono;
  timeout_at_ = now.mono + trim_timeout;
}

bool LogTrim::advance(Now now, Shard& shard, Target& target, Outputs& out) {
  const auto is_released = [&] {
    return shard.replica.retained_bytes() == 0 || shard.replica.dropped_index() >= target.index;
  };
  const bool is_waiting = target.retained_at != MonoTime::never();
  if (is_waiting) keeper_.release(now, shard, out);
  shards_.touch(shard.id);
  if (is_waiting && !is_released() && now.mono < target.retained_at) return false;
  // The last step writes again, because a compaction may have released the entries without a write of its own.
  replica::Outputs outputs;
  const bool is_written = shard.replica.trim_log(now, target.index, keeper_.log_kept(shard), outputs);
  proposals_.take(shard, outputs, out);
  last_append_ = proposals_.last_append();
  if (!is_written) return false;
  shard.trimmed = target.index;
  if (is_released()) return true;
  if (!is_waiting) {
    target.retained_at = now.mono + floor_awaited_for;
    return false;
  }
  keeper_.count_retained();
  has_retained_ = true;
  return true;
}

void LogTrim::move(Now now, Outputs& out) {
  if (due_ > now.mono) return;
  due_ = now.mono + trim_step_every;
  bool needs_flush = false;
  for (auto target = targets_.begin(); target != targets_.end();) {
    Shard& shard = shards_.at(target->first);
    const bool is_flushed = shard.flushed >= target->second.index;
    needs_flush = needs_flush || !is_flushed;
    target = is_flushed && advance(now, shard, target->second, out) ? targets_.erase(target) : std::next(target);
  }
  if (needs_flush && flush_at_ <= now.mono) {
    flush_at_ = now.mono + trim_flush_every;
    rows_.write_all();
    out.push_back(FlushStore{});
  }
  const bool is_complete = targets_.empty() && proposals_.is_synced(last_append_);
  if (!is_complete && now.mono < timeout_at_) return;
  targets_.clear();
  due_ = MonoTime::never();
  out.push_back(LogsTrimmed{is_complete, has_retained_});
}

void LogTrim::check_invariants() const {
  CHASQUI_ASSERT(targets_.empty() || due_ != MonoTime::never(), "a trim continues until it completes or times out");
  for (const auto& [id, target] : targets_) {
    CHASQUI_ASSERT(shards_.find(id) != nullptr, "a target is forgotten with its replica");
  }
  // A target is ahead of the state after the copy of an older one, and waits until it has been flushed again.
  for (const Shard* shard : shards_.held())
    CHASQUI_ASSERT(shard->flushed <= shard->machine.applied_index(), "only applied entries count as flushed");
}

}  // namespace chasqui
