#include "core/backup/inventory.h"

#include <algorithm>

#include "core/base/bounds.h"
#include "core/base/check.h"
#include "core/base/keys.h"
#include "proto/log.pb.h"

namespace chasqui::backup {

std::optional<FileRef> FileRef::of(const Row& row) {
  if (row.key.size() < 3 || row.key[2] != 'B') return std::nullopt;  // most rows need no parsing
  const std::optional<keys::Parsed> key = keys::parse(row.key);
  state::Blob blob;
  if (!key || !blob.ParseFromString(row.value)) return std::nullopt;
  return FileRef{key->shard, blob.stored_index(), key->hash, blob.size_bytes(), blob.direct_id(), blob.is_moved()};
}

std::vector<FileRef> files_of_entry(ShardId shard, RaftIndex index, const format::Segment::Entry& entry) {
  std::vector<FileRef> files;
  log::Entry parsed;
  if (!parsed.ParseFromString(entry.command())) return files;
  for (const log::Command& command : parsed.commands()) {
    const log::StoreBlob& blob = command.store_blob();
    if (blob.hash().size() == bounds::digest_bytes)
      files.push_back({shard, index.value(), blob.hash(), blob.size_bytes(), blob.direct_id()});
  }
  return files;
}

format::Marker Backup::marker() const {
  format::Marker marker;
  marker.set_time_ms(started_ms);
  marker.set_shards(cells.first_count().value);
  marker.set_size_bytes(size_bytes);
  cells.copy_to(*marker.mutable_cells());
  return marker;
}

bool Backup::read(const format::Marker& marker) {
  if (marker.shards() == 0 || marker.shards() > bounds::shards_max || !is_time(marker.time_ms())) return false;
  started_ms = marker.time_ms();
  size_bytes = marker.size_bytes();
  cells = wire::Cells(ShardCount{marker.shards()});
  cells.merge(marker.cells());
  return true;
}

const ShardSnapshot* ShardInventory::newest_intact_snapshot() const {
  const auto found = std::find_if(snapshots.rbegin(), snapshots.rend(), [](const auto& one) { return !one.fault; });
  return found == snapshots.rend() ? nullptr : &*found;
}

void ShardInventory::include_early_extents() {
  for (const Extent& early : early_extents) {
    if (early.fault || reach(early.first - 1) >= early.last) continue;
    const auto leads_to = [&](const Extent& one) { return one.first <= early.first && one.last >= early.first - 1; };
    const auto begins = [&](const ShardSnapshot& one) { return one.watermark.index >= early.first - 1; };
    if (std::ranges::any_of(extents, leads_to) || std::ranges::any_of(snapshots, begins))
      extents.insert(std::ranges::upper_bound(extents, early.first, {}, &Extent::first), early);
  }
}

bool ShardInventory::is_early(std::uint64_t index) const {
  const auto has = [index](const Extent& one) { return one.first <= index && index <= one.last; };
  const auto has_with_files = [&](const Extent& one) { return !one.is_gap && !one.is_early && has(one); };
  return std::ranges::any_of(early_extents, has) && std::ranges::none_of(extents, has_with_files);
}

std::uint64_t ShardInventory::early_end() const {
  std::uint64_t end = 0;
  for (const Extent& extent : early_extents) end = std::max(end, extent.last);
  return end;
}

std::uint64_t ShardInventory::end() const {
  std::uint64_t end = archive_end();
  for (const ShardSnapshot& snapshot : snapshots) end = std::max(end, snapshot.watermark.index);
  return end;
}

std::uint64_t ShardInventory::archive_end() const {
  std::uint64_t end = 0;
  for (const Extent& extent : extents) end = std::max(end, extent.last);
  for (const Watermark& watermark : watermarks) end = std::max(end, watermark.index);
  return end;
}

std::uint64_t ShardInventory::reach(std::uint64_t index) const {
  for (const Extent& extent : extents) {
    CHASQUI_ASSERT(extent.first > 0 && extent.first <= extent.last, "a survey drops invalid extents");
    if (extent.first - 1 > index) break;
    if (extent.is_readable()) index = std::max(index, extent.last);
  }
  return index;
}

std::uint64_t ShardInventory::base() const {
  if (const ShardSnapshot* snapshot = newest_intact_snapshot()) return snapshot->watermark.index;
  std::uint64_t base = 0;
  std::uint64_t covered = 0;
  for (const Extent& extent : extents) {
    if (!extent.is_readable()) continue;
    if (extent.first - 1 > covered) base = extent.first - 1;
    covered = std::max(covered, extent.last);
  }
  return base;
}

std::vector<IndexRange> ShardInventory::missing_in(std::uint64_t after, std::uint64_t last) const {
  std::vector<IndexRange> missing;
  std::uint64_t covered = after;
  for (const Extent& extent : extents) {
    if (!extent.is_readable() || covered >= last) continue;
    if (extent.first - 1 > covered) missing.push_back({covered + 1, std::min(extent.first - 1, last)});
    covered = std::max(covered, extent.last);
  }
  if (covered < last) missing.push_back({covered + 1, last});
  CHASQUI_ASSERT(missing.empty() || missing.front().first - 1 == reach(after), "the first hole ends the reach");
  return missing;
}

std::optional<Fault> ShardInventory::cause_of(ShardId shard, IndexRange hole) const {
  std::uint64_t unrecorded = hole.first;
  for (const Extent& extent : extents) {
    if (extent.fault && extent.first <= hole.last && hole.first <= extent.last) return extent.fault;
    if (extent.is_gap && extent.first <= unrecorded) unrecorded = std::max(unrecorded, extent.last + 1);
  }
  if (extents.empty() || extents.front().first > hole.first) {
    for (const ShardSnapshot& snapshot : snapshots) {
      if (snapshot.watermark.index >= hole.last) return std::nullopt;
    }
  }
  if (unrecorded > hole.last) return std::nullopt;
  return Fault{"with entries " + std::to_string(unrecorded) + " to " + std::to_string(hole.last) + " of shard " +
                   std::to_string(shard.value()),
               true};
}

const Backup* Inventory::newest_complete() const {
  const auto found = std::find_if(backups.rbegin(), backups.rend(), [](const Backup& one) { return one.is_complete; });
  return found == backups.rend() ? nullptr : &*found;
}

std::vector<ShardId> Inventory::shard_ids() const {
  std::vector<ShardId> ids;
  for (std::size_t number = 0; number < shards.size(); ++number) {
    if (!shards[number].is_unused) ids.emplace_back(number);
  }
  return ids;
}

void merge_extents(std::vector<Extent>& extents) {
  std::ranges::stable_sort(extents, {}, [](const Extent& one) { return std::pair(one.is_early, one.first); });
  const auto can_join = [](const Extent& one, const Extent& next) {
    return !one.is_gap && !next.is_gap && !one.fault && !next.fault && one.is_early == next.is_early &&
           next.first - 1 <= one.last;
  };
  std::vector<Extent> merged;
  for (Extent& extent : extents) {
    Extent* previous = merged.empty() ? nullptr : &merged.back();
    if (previous == nullptr || !can_join(*previous, extent)) {
      merged.push_back(std::move(extent));
      continue;
    }
    const auto rank = [](const Watermark& one) { return std::tuple(one.time_ms != 0, one.index, one.time_ms); };
    const Watermark latest = std::ranges::max(previous->watermark, extent.watermark, {}, rank);
    if (extent.last > previous->last) {
      extent.first = previous->first;
      *previous = std::move(extent);
    }
    previous->watermark = latest;
    CHASQUI_ASSERT(previous->watermark.index <= previous->last, "a watermark lies within its extent");
  }
  extents = std::move(merged);
}

std::uint64_t oldest_needed(const std::vector<Backup>& backups, std::int64_t now_ms, std::int64_t keep_ms) {
  std::uint64_t oldest = 0;
  for (const Backup& backup : backups) {
    if (backup.is_complete && backup.is_verified && backup.started_ms <= now_ms - keep_ms) oldest = backup.id;
  }
  return oldest;
}

}  // namespace chasqui::backup
