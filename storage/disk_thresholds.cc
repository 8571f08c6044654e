#include "storage/disk_thresholds.h"

#include <algorithm>

#include "core/base/check.h"
#include "storage/units.h"

namespace chasqui::storage {
namespace {

std::uint64_t left_at(std::uint64_t threshold) {
  return threshold + threshold / 4;
}

}  // namespace

DiskThresholds disk_thresholds(std::uint64_t disk_bytes, std::uint64_t room_needed_bytes) {
  DiskThresholds thresholds;
  thresholds.no_writes_bytes = std::max(std::min(disk_bytes / 20, gib), room_needed_bytes);
  thresholds.no_uploads_bytes = std::max(std::min(disk_bytes / 10, 2 * gib), thresholds.no_writes_bytes);
  return thresholds;
}

Pressure::Disk decide(const DiskThresholds& thresholds, Pressure::Disk before, std::uint64_t free_bytes) {
  CHASQUI_ASSERT(thresholds.no_writes_bytes <= thresholds.no_uploads_bytes,
                 "writes are refused after uploads, not before");
  if (free_bytes < thresholds.no_writes_bytes) return Pressure::Disk::NoWrites;
  if (before == Pressure::Disk::NoWrites && free_bytes < left_at(thresholds.no_writes_bytes)) return before;
  if (free_bytes < thresholds.no_uploads_bytes) return Pressure::Disk::NoUploads;
  if (before != Pressure::Disk::Ok && free_bytes < left_at(thresholds.no_uploads_bytes))
    return Pressure::Disk::NoUploads;
  return Pressure::Disk::Ok;
}

std::uint64_t room_to_finish_bytes(std::uint64_t store_bytes, std::uint64_t room_needed_bytes) {
  constexpr std::uint64_t of_any_store = 8 * mib;  // MANIFEST, options, a new WAL
  // The state that is only in memory comes from log entries that are on the disk, and is up to three times as large.
  return std::min(room_needed_bytes, of_any_store + 4 * store_bytes);
}

Pressure::Disk decide_by_inodes(Pressure::Disk before, std::uint64_t inodes, std::uint64_t free_inodes) {
  if (inodes == 0) return Pressure::Disk::Ok;
  return decide({std::min<std::uint64_t>(inodes / 10, 20'000), std::min<std::uint64_t>(inodes / 100, 1'000)}, before,
                free_inodes);
}

std::uint64_t ballast_needed_bytes(std::uint64_t disk_bytes, std::uint64_t store_bytes, std::uint64_t bytes_max) {
  constexpr std::uint64_t under_way = 32 * mib;  // limits.log_in_flight_bytes_max
  return std::min({disk_bytes / 50, bytes_max, under_way + room_to_finish_bytes(store_bytes, bytes_max)});
}

std::uint64_t ballast_bytes(std::uint64_t needed_bytes, std::uint64_t free_bytes, const DiskThresholds& thresholds) {
  const std::uint64_t above = free_bytes > thresholds.no_uploads_bytes ? free_bytes - thresholds.no_uploads_bytes : 0;
  const std::uint64_t bytes = std::min(needed_bytes, above / 4);
  return bytes < mib ? 0 : bytes;
}

}  // namespace chasqui::storage
