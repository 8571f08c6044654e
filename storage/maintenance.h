// Slow passes over all files of an open store. They run on any thread, concurrently with reads and writes.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <string>

#include "absl/status/status.h"
#include "storage/rocks_db.h"

namespace chasqui::storage {

// Called after each unit of work with its size, so that the caller can limit the rate. Returns false to cancel.
using Throttle = std::function<bool(std::uint64_t bytes)>;

// How far a check or a purge has come, so that a later process can continue it.
struct Progress {
  enum class Stage : std::uint8_t { VerifyLog, VerifyState, PurgeState, Purged };
  Stage stage = Stage::VerifyLog;
  std::string key = {};  // The stage has covered the keys below it.
};
// Where a job begins, and what it calls after each unit of work, before it is throttled.
struct Resumption {
  Progress from = {};
  std::function<void(const Progress&)> reached = [](const Progress&) {};
};

// Verifies every file that the next start depends on: the checksums of all table files, bypassing the block cache, and
// the files in the ledger (file_ledger.h). Returns DataLoss with the name of the first damaged file. Any other error
// means that the check did not finish.
[[nodiscard]] absl::Status verify_store_files(const RocksDb& rocks, const Throttle& throttle,
                                              const Resumption& resumption = {});
// Finds a deleted, truncated or replaced WAL or manifest without reading it. Returns OK or repairable damage.
[[nodiscard]] absl::Status verify_presence(const RocksDb& rocks);

// Whether `damage`, a result of verify_store_files(), concerns only files whose contents are still in memory. That is
// true of all files except the tables.
[[nodiscard]] bool is_repairable(const absl::Status& damage);

// Rewrites the damaged files in the ledger, and makes a damaged WAL obsolete by flushing the memtables. Returns OK once
// all files in the ledger are intact.
[[nodiscard]] absl::Status repair_from_memory(const RocksDb& rocks);

// Rewrites all table files and starts a new WAL. Afterwards no file contains a value that was overwritten or deleted
// before the call, unless an open snapshot still needs it. Setting `cancelled` interrupts the running compaction.
// After a resumption, that holds for the values that were deleted before the first call.
[[nodiscard]] absl::Status purge_deleted_values(const RocksDb& rocks, std::atomic<bool>& cancelled,
                                                const Throttle& throttle, const Resumption& resumption = {});
// The same for the log alone, which frees the space of the entries that it has dropped.
[[nodiscard]] absl::Status purge_dropped_entries(const RocksDb& rocks, std::atomic<bool>& cancelled);

}  // namespace chasqui::storage
