// When a disk is too full for what: a pure decision (R17). What it is fed comes from disk_space.h.
//
//   free room, as if the ballast stood
//   |------------- Ok -------------|---- NoUploads ----|---- NoWrites ----| 0
//                       min(10 %, 2 GiB)       min(5 %, 1 GiB), at least what RocksDB needs to finish
//
// Up again only a quarter above the threshold, so that a node at the threshold does not change its mind with every
// message.
#pragma once

#include <cstdint>

#include "core/io.h"

namespace chasqui::storage {

struct DiskThresholds {
  std::uint64_t no_uploads_bytes = 0;  // less than this is free: no uploads
  std::uint64_t no_writes_bytes = 0;   // less than this is free: no new writes; at most no_uploads_bytes
};

[[nodiscard]] DiskThresholds disk_thresholds(std::uint64_t disk_bytes, std::uint64_t room_needed_bytes);

// `free_bytes`: of which the ballast has been taken off, even while it is released.
[[nodiscard]] Pressure::Disk decide(const DiskThresholds& thresholds, Pressure::Disk before, std::uint64_t free_bytes);

// The same for inodes, of which each attachment on the disk takes two. A file system without a limit reports 0 in all.
[[nodiscard]] Pressure::Disk decide_by_inodes(Pressure::Disk before, std::uint64_t inodes, std::uint64_t free_inodes);

// How large a ballast a store of this size needs: what may be under way to its log, and what RocksDB may still write of
// it. At most `bytes_max` and 2 % of the disk.
[[nodiscard]] std::uint64_t ballast_needed_bytes(std::uint64_t disk_bytes, std::uint64_t store_bytes,
                                                 std::uint64_t bytes_max);
// How much of that is to be reserved: never more than a quarter of the room that is free above the first threshold. 0:
// too little to be of use.
[[nodiscard]] std::uint64_t ballast_bytes(std::uint64_t needed_bytes, std::uint64_t free_bytes,
                                          const DiskThresholds& thresholds);

// What RocksDB may still write when a store of this size takes nothing new: its buffers as tables, and one compaction.
// `room_needed_bytes`: the most that it ever is (sizing.h).
[[nodiscard]] std::uint64_t room_to_finish_bytes(std::uint64_t store_bytes, std::uint64_t room_needed_bytes);

}  // namespace chasqui::storage
