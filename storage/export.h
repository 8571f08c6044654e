// Reads a running store for backups and for lagging replicas. Any thread; errors are returned and do not end the
// process.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/log_image.h"
#include "storage/rocks_db.h"

namespace chasqui::storage {

// Flushes the store and hard-links its files into the new `directory`, for RocksDb::Options::is_checkpoint.
[[nodiscard]] absl::Status create_checkpoint(const RocksDb& rocks, const std::string& directory);

struct LogSlice {
  RaftIndex first;  // above the requested index if entries have been dropped
  std::vector<LogEntry> entries;
};
// About `bytes_max` of the entries from `first` to `last`, which must be committed.
[[nodiscard]] absl::StatusOr<LogSlice> read_log_slice(const RocksDb& rocks, ShardId shard, RaftIndex first,
                                                      RaftIndex last, std::uint64_t bytes_max);

}  // namespace chasqui::storage
