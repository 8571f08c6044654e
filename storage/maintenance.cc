#include "storage/maintenance.h"

#include <rocksdb/sst_file_reader.h>
#include <algorithm>
#include <filesystem>
#include <optional>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "storage/wal_tail.h"

namespace chasqui::storage {
namespace {

std::vector<rocksdb::LiveFileMetaData> live_tables(const RocksDb& rocks, rocksdb::ColumnFamilyHandle* family) {
  std::vector<rocksdb::LiveFileMetaData> tables;
  rocks.db().GetLiveFilesMetaData(&tables);
  std::erase_if(tables, [family](const auto& table) { return table.column_family_name != family->GetName(); });
  std::ranges::sort(tables, {}, &rocksdb::LiveFileMetaData::largestkey);
  return tables;
}

absl::Status verify_table(const RocksDb& rocks, rocksdb::ColumnFamilyHandle* family,
                          const rocksdb::LiveFileMetaData& table) {
  const std::string path = table.db_path + table.name;
  rocksdb::SstFileReader reader{rocksdb::Options()};
  rocksdb::Status status = reader.Open(path);
  if (status.ok()) status = reader.VerifyChecksum();
  if (status.ok()) return absl::OkStatus();
  // A compaction that has replaced the file meanwhile has verified what it read.
  if (std::ranges::count(live_tables(rocks, family), table.name, &rocksdb::LiveFileMetaData::name) == 0)
    return absl::OkStatus();
  const bool is_bad_sector = absl::StrContains(status.ToString(), std::generic_category().message(EIO));
  if (status.IsIOError() && !status.IsPathNotFound() && !is_bad_sector) {
    return absl::UnavailableError(absl::StrCat("cannot verify ", path, ": ", status.ToString()));
  }
  return absl::DataLossError(absl::StrCat("the table file ", path, " is damaged: ", status.ToString()));
}

// Compacts the family in key ranges. Each range also compacts level 0 into level 1, so the ranges are large.
absl::Status compact_in_ranges(const RocksDb& rocks, rocksdb::ColumnFamilyHandle* family, std::atomic<bool>& cancelled,
                               const Throttle& throttle) {
  rocksdb::CompactRangeOptions options;
  options.exclusive_manual_compaction = false;
  options.bottommost_level_compaction = rocksdb::BottommostLevelCompaction::kForceOptimized;
  options.canceled = &cancelled;
  const std::vector<rocksdb::LiveFileMetaData> tables = live_tables(rocks, family);
  std::optional<rocksdb::Slice> begin;
  std::uint64_t bytes = 0;
  for (const rocksdb::LiveFileMetaData& table : tables) {
    bytes += table.size;
    const bool is_last = &table == &tables.back();
    if (!is_last && bytes < 4 * rocks.sizing().level_1_bytes) continue;
    const rocksdb::Slice end = table.largestkey;
    const rocksdb::Status status =
        rocks.db().CompactRange(options, family, begin ? &*begin : nullptr, is_last ? nullptr : &end);
    if (cancelled || !throttle(std::exchange(bytes, 0))) return absl::CancelledError("the purge was cancelled");
    if (!status.ok()) return from_rocksdb("cannot compact the store", status);
    begin = end;
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status verify_store_files(const RocksDb& rocks, const Throttle& throttle) {
  for (rocksdb::ColumnFamilyHandle* family : {rocks.log(), rocks.state()}) {
    for (const rocksdb::LiveFileMetaData& table : live_tables(rocks, family)) {
      if (absl::Status status = verify_table(rocks, family, table); !status.ok()) return status;
      if (!throttle(table.size)) return absl::CancelledError("the check was cancelled");
    }
  }
  std::error_code error;
  for (std::filesystem::directory_iterator file(rocks.db().GetName(), error), end; file != end; file.increment(error)) {
    const std::string name = file->path().filename().string();
    if (!name.ends_with(".log") && !name.starts_with("MANIFEST-")) continue;
    const absl::Status status = verify_records(file->path().string());
    if (!status.ok() && !absl::IsNotFound(status)) return status;
  }
  return error ? io_error("cannot list", rocks.db().GetName(), error.value()) : absl::OkStatus();
}

absl::Status purge_deleted_values(const RocksDb& rocks, std::atomic<bool>& cancelled, const Throttle& throttle) {
  for (rocksdb::ColumnFamilyHandle* family : {rocks.log(), rocks.state()}) {
    absl::Status status = from_rocksdb("cannot flush the store", rocks.db().Flush(rocksdb::FlushOptions(), family));
    // If only level 0 has files, the first pass may move them to level 1 without rewriting them.
    const bool only_level_0 =
        std::ranges::all_of(live_tables(rocks, family), [](const auto& table) { return table.level == 0; });
    for (int pass = only_level_0 ? 2 : 1; pass > 0 && status.ok(); --pass)
      status = compact_in_ranges(rocks, family, cancelled, throttle);
    if (!status.ok()) return status;
  }
  return absl::OkStatus();
}

}  // namespace chasqui::storage
