#include "storage/export.h"

#include <rocksdb/utilities/checkpoint.h>
#include <memory>

#include "storage/failure.h"
#include "storage/log_rows.h"
#include "storage/rocks_store.h"
#include "storage/scan.h"

namespace chasqui::storage {

absl::Status create_checkpoint(const RocksDb& rocks, const std::string& directory) {
  const ReplacementGate::Pass whole_shards = rocks.gate().enter_between_replacements();
  rocksdb::Checkpoint* created = nullptr;
  rocksdb::Status status = rocksdb::Checkpoint::Create(&rocks.db(), &created);
  const std::unique_ptr<rocksdb::Checkpoint> checkpoint(created);
  if (status.ok()) status = checkpoint->CreateCheckpoint(directory);
  return from_rocksdb("cannot create a checkpoint", status);
}

absl::StatusOr<LogSlice> read_log_slice(const RocksDb& rocks, ShardId shard, RaftIndex first, RaftIndex last,
                                        std::uint64_t bytes_max) {
  const ReadSnapshot snapshot(rocks.db(), {});
  rocksdb::ReadOptions options;
  options.snapshot = snapshot.get();
  options.fill_cache = false;
  LogSlice result{last.next(), {}};
  std::uint64_t bytes = 0;
  absl::Status status;
  const auto add = [&](std::string_view key, std::string_view value) {
    RaftIndex index;
    if (!log_rows::is_entry_key(key, shard, index)) return false;
    if (result.entries.empty()) result.first = index;
    absl::StatusOr<log_rows::EntryRow> row =
        log_rows::parse_entry(shard, RaftIndex(result.first.value() + result.entries.size()), value);
    status = row.status();
    if (row.ok()) result.entries.push_back(std::move(row->entry));
    bytes += value.size();
    return row.ok() && bytes < bytes_max;
  };
  const std::string begin = log_rows::entry_key(shard, first);
  const std::string end = log_rows::entry_key(shard, last.next());
  const rocksdb::Status scanned = scan(rocks.db(), rocks.log(), options, {begin, end}, add);
  status.Update(from_rocksdb("cannot read the log", scanned));
  if (!status.ok()) return status;
  return result;
}

}  // namespace chasqui::storage
