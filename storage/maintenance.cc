#include "storage/maintenance.h"

#include <rocksdb/sst_file_reader.h>
#include <algorithm>
#include <array>
#include <chrono>
#include <optional>
#include <thread>
#include <vector>

#include "absl/strings/cord.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "storage/rocks_options.h"

namespace chasqui::storage {
namespace {

constexpr char repairable_payload[] = "chasqui/repairable";

absl::Status as_repairable(absl::Status status) {
  if (absl::IsDataLoss(status)) status.SetPayload(repairable_payload, absl::Cord());
  return status;
}

std::vector<rocksdb::LiveFileMetaData> live_tables(const RocksDb& rocks, rocksdb::ColumnFamilyHandle* family) {
  std::vector<rocksdb::LiveFileMetaData> tables;
  rocks.db().GetLiveFilesMetaData(&tables);
  std::erase_if(tables, [family](const auto& table) { return table.column_family_name != family->GetName(); });
  std::ranges::sort(tables, {}, &rocksdb::LiveFileMetaData::largestkey);
  return tables;
}

// No checksum covers a table's length, or the format version in its footer, which decides how blocks are decompressed.
rocksdb::Status verify_footer(const std::string& path, std::uint64_t expected_bytes) {
  rocksdb::Env& env = *rocksdb::Env::Default();
  std::uint64_t bytes = 0;
  if (rocksdb::Status status = env.GetFileSize(path, &bytes); !status.ok()) return status;
  if (bytes != expected_bytes)
    return rocksdb::Status::Corruption(absl::StrCat("it has ", bytes, " bytes instead of ", expected_bytes));
  constexpr std::uint64_t version_from_end = 12;  // 4 bytes in little-endian order, followed by the magic number
  constexpr std::array<char, 4> expected{table_format_version, 0, 0, 0};
  std::array<char, 4> buffer{};
  rocksdb::Slice version;
  std::unique_ptr<rocksdb::RandomAccessFile> file;
  rocksdb::Status status = env.NewRandomAccessFile(path, &file, rocksdb::EnvOptions());
  if (status.ok()) status = file->Read(bytes - version_from_end, buffer.size(), &version, buffer.data());
  if (!status.ok() || version == rocksdb::Slice(expected.data(), expected.size())) return status;
  return rocksdb::Status::Corruption("its footer has a wrong format version");
}

absl::Status verify_table(const RocksDb& rocks, rocksdb::ColumnFamilyHandle* family,
                          const rocksdb::LiveFileMetaData& table) {
  const std::string path = table.db_path + table.name;
  rocksdb::SstFileReader reader{rocksdb::Options()};
  rocksdb::Status status = verify_footer(path, table.size);
  if (status.ok()) status = reader.Open(path);
  if (status.ok()) status = reader.VerifyChecksum();
  if (status.ok()) return absl::OkStatus();
  // A compaction that has replaced the file meanwhile has verified what it read.
  if (std::ranges::count(live_tables(rocks, family), table.name, &rocksdb::LiveFileMetaData::name) == 0)
    return absl::OkStatus();
  const bool is_bad_sector = absl::StrContains(status.ToString(), std::generic_category().message(EIO));
  const bool is_missing = absl::StrContains(status.ToString(), std::generic_category().message(ENOENT));
  if (status.IsIOError() && !is_missing && !is_bad_sector) {
    return absl::UnavailableError(absl::StrCat("cannot verify ", path, ": ", status.ToString()));
  }
  return absl::DataLossError(absl::StrCat("the table file ", path, " is damaged: ", status.ToString()));
}

// It gets the end of each finished range, or nullopt after the last one.
using RangeDone = std::function<void(const std::optional<std::string>& end)>;

// Compacts the family in key ranges, from the key `from` on. Each range also compacts level 0 into level 1, so the
// ranges are large.
absl::Status compact_in_ranges(const RocksDb& rocks, rocksdb::ColumnFamilyHandle* family, std::atomic<bool>& cancelled,
                               const Throttle& throttle, const std::string& from, const RangeDone& done) {
  rocksdb::CompactRangeOptions options;
  options.exclusive_manual_compaction = false;
  options.bottommost_level_compaction = rocksdb::BottommostLevelCompaction::kForceOptimized;
  options.canceled = &cancelled;
  std::vector<rocksdb::LiveFileMetaData> tables = live_tables(rocks, family);
  std::erase_if(tables, [&](const auto& table) { return table.largestkey < from; });
  if (tables.empty()) done(std::nullopt);
  std::string begin = from;
  std::uint64_t bytes = 0;
  for (const rocksdb::LiveFileMetaData& table : tables) {
    bytes += table.size;
    const bool is_last = &table == &tables.back();
    if (!is_last && bytes < 4 * rocks.sizing().level_1_bytes) continue;
    const rocksdb::Slice first = begin;
    const rocksdb::Slice last = table.largestkey;
    const rocksdb::Status status =
        rocks.db().CompactRange(options, family, begin.empty() ? nullptr : &first, is_last ? nullptr : &last);
    begin = table.largestkey + '\0';
    if (status.ok() && !cancelled) done(is_last ? std::nullopt : std::optional(begin));
    if (cancelled || !throttle(std::exchange(bytes, 0))) return absl::CancelledError("the purge was cancelled");
    if (!status.ok()) return from_rocksdb("cannot compact the store", status);
  }
  return absl::OkStatus();
}

absl::Status purge_family(
    const RocksDb& rocks, rocksdb::ColumnFamilyHandle* family, std::atomic<bool>& cancelled, const Throttle& throttle,
    const std::string& from = {}, const RangeDone& done = [](const auto&) {}) {
  absl::Status status = from_rocksdb("cannot flush the store", rocks.db().Flush(rocksdb::FlushOptions(), family));
  // If only level 0 has files, the first pass may move them to level 1 without rewriting them.
  const bool only_level_0 =
      std::ranges::all_of(live_tables(rocks, family), [](const auto& table) { return table.level == 0; });
  if (status.ok() && only_level_0)
    status = compact_in_ranges(rocks, family, cancelled, throttle, from, [](const auto&) {});
  return status.ok() ? compact_in_ranges(rocks, family, cancelled, throttle, from, done) : status;
}

// Starts a new WAL, and flushes everything that the older ones hold, so that RocksDB deletes them.
absl::Status retire_wals(const RocksDb& rocks) {
  // RocksDB keeps an empty WAL, even if its file is gone. The log has no row with an empty key.
  rocksdb::Status status = rocks.db().Delete(rocksdb::WriteOptions(), rocks.log(), "");
  if (status.ok()) status = rocks.db().Flush(rocksdb::FlushOptions(), rocks.log());
  if (status.ok()) status = rocks.db().Flush(rocksdb::FlushOptions(), rocks.state());
  return from_rocksdb("cannot flush the store", status);
}

}  // namespace

absl::Status verify_store_files(const RocksDb& rocks, const Throttle& throttle, const Resumption& resumption) {
  using enum Progress::Stage;
  const Progress& from = resumption.from;
  for (const Progress::Stage stage : {VerifyLog, VerifyState}) {
    rocksdb::ColumnFamilyHandle* family = stage == VerifyLog ? rocks.log() : rocks.state();
    const std::vector<rocksdb::LiveFileMetaData> tables = live_tables(rocks, family);
    for (std::size_t i = 0; i < tables.size(); ++i) {
      const rocksdb::LiveFileMetaData& table = tables[i];
      if (stage < from.stage || (stage == from.stage && table.largestkey < from.key)) continue;
      if (absl::Status status = verify_table(rocks, family, table); !status.ok()) return status;
      const bool shares_key = i + 1 < tables.size() && tables[i + 1].largestkey == table.largestkey;
      if (!shares_key) resumption.reached({stage, table.largestkey + '\0'});
      if (!throttle(table.size)) return absl::CancelledError("the check was cancelled");
    }
  }
  return as_repairable(rocks.ledger()->verify());
}

absl::Status verify_presence(const RocksDb& rocks) {
  return as_repairable(rocks.ledger()->verify_presence());
}

bool is_repairable(const absl::Status& damage) {
  return damage.GetPayload(repairable_payload).has_value();
}

absl::Status repair_from_memory(const RocksDb& rocks) {
  FileLedger& ledger = *rocks.ledger();
  // FailedPrecondition is expected for a WAL, which has no copy.
  absl::Status status = ledger.rewrite_damaged();
  if (status.ok()) return ledger.verify();
  if (!absl::IsFailedPrecondition(status)) return status;
  // RocksDB deletes a WAL in the background, and a concurrent flush or checkpoint can delay that.
  for (int attempt = 0; attempt < 5; ++attempt) {
    if (absl::Status flushed = retire_wals(rocks); !flushed.ok()) return flushed;
    std::this_thread::sleep_for(std::chrono::milliseconds(10 << (2 * attempt)));
    if (ledger.verify().ok()) return absl::OkStatus();
  }
  return status;
}

// The log is small, and is purged again after a resumption, because its owner has trimmed it again.
absl::Status purge_deleted_values(const RocksDb& rocks, std::atomic<bool>& cancelled, const Throttle& throttle,
                                  const Resumption& resumption) {
  using enum Progress::Stage;
  const Progress& from = resumption.from;
  if (from.stage < PurgeState) resumption.reached({PurgeState});
  absl::Status status = purge_family(rocks, rocks.log(), cancelled, throttle);
  if (!status.ok() || from.stage == Purged) return status;
  return purge_family(rocks, rocks.state(), cancelled, throttle, from.stage == PurgeState ? from.key : "",
                      [&](const std::optional<std::string>& end) {
                        resumption.reached(end ? Progress{PurgeState, *end} : Progress{Purged});
                      });
}

absl::Status purge_dropped_entries(const RocksDb& rocks, std::atomic<bool>& cancelled) {
  return purge_family(rocks, rocks.log(), cancelled, [](std::uint64_t /*bytes*/) { return true; });
}

}  // namespace chasqui::storage
