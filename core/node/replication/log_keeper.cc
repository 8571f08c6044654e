#include "core/node/replication/log_keeper.h"

#include <algorithm>
#include <functional>
#include <utility>
#include <vector>

#include "core/base/levels.h"
#include "core/node.h"
#include "core/node/cluster/feature_level.h"
#include "core/node/replication/proposals.h"
#include "core/node/shards.h"

namespace chasqui {
namespace {

constexpr Duration log_compaction_interval_min = seconds(60);

}  // namespace

void LogKeeper::flushed(Now now, const StoreFlushed& in, Outputs& out) {
  const std::uint64_t tails = tails_bytes();
  for (const StoreFlushed::Shard& flushed : in.shards) {
    Shard* found = shards_.find(flushed.shard);
    if (found == nullptr || std::exchange(found->doubts_next_flush, false)) continue;
    Shard& shard = *found;
    replica::Outputs outputs;
    shard.flushed = std::min(flushed.applied, shard.machine.applied_index());
    shard.replica.flushed(now, shard.flushed, log_kept(shard, tails), outputs);
    proposals_.take(shard, outputs, out);
    shards_.touch(shard.id);
  }
}

// Older versions load the whole log into memory, so it stays short while a rollback is possible.
bool LogKeeper::is_upgrade_final() const {
  return level_.agreed() >= levels::retained_logs;
}

replica::RetentionPolicy LogKeeper::policy() const {
  const bool serves_absent = is_upgrade_final() && pressure_.disk == Pressure::Disk::Ok && budget_bytes() > 0;
  const Duration absent_max =
      limit_ms(std::min<std::uint64_t>(config_.limits.log_retention_ms, catching_up_max.ns / 1'000'000));
  return {serves_absent ? absent_max : Duration(), budget_bytes() > 0 ? catching_up_max : Duration()};
}

std::uint64_t LogKeeper::budget_bytes() const {
  if (pressure_.disk == Pressure::Disk::NoWrites) return 0;
  const std::uint64_t bytes =
      config_.disk_bytes / 100 * std::min<std::uint64_t>(config_.limits.log_retention_disk_percent, 100);
  return is_upgrade_final() ? bytes : std::min(bytes, config_.limits.log_tails_bytes_max);
}

std::uint64_t LogKeeper::tails_bytes() const {
  std::uint64_t bytes = 0;
  for (const Shard* shard : shards_.held()) bytes += shard->replica.tail_bytes();
  return bytes;
}

std::uint64_t LogKeeper::retained_bytes() const {
  std::uint64_t bytes = 0;
  for (const Shard* shard : shards_.held()) bytes += shard->replica.retained_bytes();
  return bytes;
}

// Above the node's bound on memory, each shard keeps only its share.
replica::Replica::Keep LogKeeper::log_kept(const Shard& shard, std::uint64_t tails_bytes) const {
  replica::Replica::Keep keep;
  const std::uint64_t most = config_.limits.log_tails_bytes_max;
  const std::size_t sharers = std::max(shards_.first_cell_count(), shards_.held().size());
  if (tails_bytes > most) keep.bytes_max = std::min<std::uint64_t>(keep.bytes_max, most / 2 / sharers);
  keep.none_up_to = shard.trimmed;
  keep.on_disk = policy();
  return keep;
}

void LogKeeper::release(Now now, Outputs& out) {
  if (retained_bytes() > 0) {
    for (Shard* shard : shards_.held()) release(now, *shard, out);
    shrink(now, budget_bytes(), {Duration(), catching_up_max}, out);
    shrink(now, budget_bytes(), {}, out);
  }
  count_retained();
  compact_if_worthwhile(now, out);
}

// It compares totals, because compactions release entries too.
void LogKeeper::count_retained() {
  const std::uint64_t retained = retained_bytes();
  if (retained < seen_bytes_) {
    released_bytes_ += seen_bytes_ - retained;
    last_release_ = proposals_.last_append();
  }
  seen_bytes_ = retained;
}

void LogKeeper::release(Now now, Shard& shard, const replica::RetentionPolicy& policy, Outputs& out) {
  if (shard.replica.retained_bytes() == 0) return;
  replica::Outputs outputs;
  shard.replica.release_retained(now, policy, outputs);
  proposals_.take(shard, outputs, out);
}

void LogKeeper::shrink(Now now, std::uint64_t bytes_max, const replica::RetentionPolicy& policy, Outputs& out) {
  std::uint64_t bytes = retained_bytes();
  if (bytes <= bytes_max) return;
  std::vector<Shard*> largest_first(shards_.held().begin(), shards_.held().end());
  std::ranges::stable_sort(largest_first, std::greater<>(),
                           [](const Shard* shard) { return shard->replica.retained_bytes(); });
  for (Shard* shard : largest_first) {
    if (bytes <= bytes_max) return;
    const std::uint64_t before = shard->replica.retained_bytes();
    release(now, *shard, policy, out);
    const std::uint64_t released = before - shard->replica.retained_bytes();
    if (released > 0) out.push_back(Note{NoteKind::LogOverBudget, shard->id, {}, released, bytes_max});
    bytes -= released;
  }
}

// A compaction rewrites the entries that remain, so it waits until at least as many have been dropped.
void LogKeeper::compact_if_worthwhile(Now now, Outputs& out) {
  const bool pays = released_bytes_ > 0 && released_bytes_ >= seen_bytes_;
  if (!pays || now.mono < may_compact_at_ || !proposals_.is_synced(last_release_)) return;
  released_bytes_ = 0;
  may_compact_at_ = now.mono + log_compaction_interval_min;
  out.emplace_back(CompactLog{});
}

}  // namespace chasqui
