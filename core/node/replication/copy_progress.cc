#include "core/node/replication/copy_progress.h"

#include <algorithm>

namespace chasqui {

void CopyProgress::add(MonoTime now, NodeId source, const peer::SnapshotChunk& chunk) {
  const ShardId shard(chunk.shard());
  const auto [found, is_first] = attempts_.try_emplace(shard);
  Attempt& attempt = found->second;
  if (chunk.part() == 0) {
    const std::uint64_t restarts = is_first ? 0 : attempt.copy.restarts + 1;
    attempt = {{.shard = shard, .source = source, .restarts = restarts}, now, chunk.remaining_bytes(), 0};
  }
  for (const peer::StateRow& row : chunk.rows()) attempt.copy.bytes += row.key().size() + row.value().size();
  attempt.remaining_bytes = chunk.last() ? 0 : std::min(chunk.remaining_bytes(), attempt.first_remaining_bytes);
}

void CopyProgress::forget_if(const std::function<bool(ShardId)>& has_caught_up) {
  std::erase_if(attempts_, [&](const auto& attempt) { return has_caught_up(attempt.first); });
}

ShardCopy CopyProgress::of(MonoTime now, ShardId shard) const {
  const auto found = attempts_.find(shard);
  if (found == attempts_.end()) return {.shard = shard};
  const Attempt& attempt = found->second;
  ShardCopy copy = attempt.copy;
  const std::uint64_t unit = attempt.first_remaining_bytes / 1'000'000 + 1;  // so that no product overflows
  const std::uint64_t remaining = attempt.remaining_bytes / unit;
  const std::uint64_t done = attempt.first_remaining_bytes / unit - remaining;
  if (done == 0) return copy;  // Older versions send no estimate.
  const auto elapsed_ms = static_cast<std::uint64_t>((now - attempt.began).ns / 1'000'000);
  copy.percent = static_cast<std::uint32_t>(100 * done / (done + remaining));
  copy.remaining_s = (elapsed_ms * remaining / done + 500) / 1'000;
  return copy;
}

}  // namespace chasqui
