// Slow passes over all files of an open store. They run on any thread, concurrently with reads and writes.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>

#include "absl/status/status.h"
#include "storage/rocks_db.h"

namespace chasqui::storage {

// Called after each unit of work with its size, so that the caller can limit the rate. Returns false to cancel.
using Throttle = std::function<bool(std::uint64_t bytes)>;

// Verifies the checksum of every block of every table file, and of every record of the WAL and the manifest, bypassing
// the block cache. Returns DataLoss with the name of the first damaged file. Any other error means that the check
// did not finish.
[[nodiscard]] absl::Status verify_store_files(const RocksDb& rocks, const Throttle& throttle);

// Rewrites all table files and starts a new WAL. Afterwards no file contains a value that was overwritten or deleted
// before the call, unless an open snapshot still needs it. Setting `cancelled` interrupts the running compaction.
[[nodiscard]] absl::Status purge_deleted_values(const RocksDb& rocks, std::atomic<bool>& cancelled,
                                                const Throttle& throttle);

}  // namespace chasqui::storage
