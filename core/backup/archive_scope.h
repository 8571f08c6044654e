// What the surveys of both archive layouts share.
#pragma once

#include <algorithm>
#include <cstdint>
#include <set>
#include <vector>

#include "core/backup/inventory.h"

namespace chasqui::backup {

struct ArchiveScope {
  bool is_exhaustive = false;
  Layout layout = Layout::Segments;
  std::vector<std::uint64_t> floors;  // by shard: the surveyed snapshots need only the entries above this index
  std::set<ShardId> written_shards;
  format::Damage damage;

  // The entries of an unknown cell are kept, because its heads may only be unreadable.
  [[nodiscard]] bool needs(std::uint64_t shard, std::uint64_t index) const {
    return !floors.empty() && index > (shard < floors.size() ? floors[shard] : 0);
  }
  // The damage that a verification has found in a shard's part of an archive object, or in its attachments.
  [[nodiscard]] std::optional<Fault> recorded_fault(ShardId shard, const std::string& path) const {
    for (const format::Damage::Item& item : damage.items()) {
      if (item.shard() == shard.value() && item.archive_path() == path) return Fault{item.path(), item.is_missing()};
    }
    return std::nullopt;
  }
};

// Since when the head's process has expected each node to take part. Older versions do not record it, which gives 0.
[[nodiscard]] inline std::map<std::uint64_t, std::int64_t> members_since_ms(const format::StreamHead& head) {
  std::map<std::uint64_t, std::int64_t> since;
  for (int i = 0; i < head.members_size(); ++i)
    since[head.members(i)] = i < head.members_since_ms_size() ? head.members_since_ms(i) : 0;
  return since;
}

// Converts a head of either layout. Returns its valid watermarks and the time of the latest one.
[[nodiscard]] inline WriterState writer_state(const format::Heads& heads) {
  constexpr std::int64_t interval_ms_max = 50'000;  // the most that can be configured; older versions do not record it
  WriterState writer;
  writer.file_error = heads.file_error();
  writer.interval_ms =
      heads.interval_ms() <= 0 ? interval_ms_max : std::min<std::int64_t>(heads.interval_ms(), interval_ms_max);
  for (const format::Heads::Head& head : heads.heads()) {
    if (!is_time(head.time_ms()) || head.index() == UINT64_MAX) continue;
    writer.watermarks[ShardId(head.shard())] = {head.index(), head.time_ms()};
    writer.time_ms = std::max(writer.time_ms, head.time_ms());
  }
  return writer;
}

}  // namespace chasqui::backup
