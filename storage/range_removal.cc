#include "storage/range_removal.h"

#include <rocksdb/convenience.h>
#include <rocksdb/metadata.h>

#include <algorithm>
#include <chrono>
#include <thread>
#include <utility>

#include "absl/status/statusor.h"
#include "storage/rocks_db.h"
#include "storage/rocks_store.h"
#include "storage/scan.h"

namespace chasqui::storage {
namespace {

// A range deletion of an older version can hold a table's boundary inside the range, so splitting may never succeed.
constexpr int split_rounds_max = 4;
constexpr auto busy_tables_waited_for = std::chrono::seconds(120);

class KeyPartitioner final : public rocksdb::SstPartitioner {
 public:
  explicit KeyPartitioner(std::vector<std::string> keys) : keys_(std::move(keys)) {}

  [[nodiscard]] const char* Name() const override { return "chasqui.KeyPartitioner"; }
  rocksdb::PartitionerResult ShouldPartition(const rocksdb::PartitionerRequest& request) override {
    return crosses(*request.prev_user_key, *request.current_user_key) ? rocksdb::kRequired : rocksdb::kNotRequired;
  }
  bool CanDoTrivialMove(const rocksdb::Slice& smallest, const rocksdb::Slice& largest) override {
    return !crosses(smallest, largest);
  }

 private:
  [[nodiscard]] bool crosses(const rocksdb::Slice& low, const rocksdb::Slice& high) const {
    return std::ranges::any_of(keys_, [&](std::string_view key) { return view_of(low) < key && key <= view_of(high); });
  }

  std::vector<std::string> keys_;
};

absl::Status removal_status(const rocksdb::Status& status) {
  return from_rocksdb("cannot remove a shard from the store", status);
}

class RangeRemoval {
 public:
  RangeRemoval(RocksDb& rocks, const std::string& begin, const std::string& end)
      : rocks_(rocks), begin_(begin), end_(end) {
    rocks_.splitter().split_at({begin, end});
  }
  RangeRemoval(const RangeRemoval&) = delete;
  RangeRemoval& operator=(const RangeRemoval&) = delete;
  ~RangeRemoval() { rocks_.splitter().split_at({}); }

  absl::Status run() {
    // A needless flush is expensive: its table has rows of all shards, so its compaction rewrites all of level 1.
    absl::StatusOr<bool> remains = has_rows();
    if (!remains.value_or(false)) return remains.status();
    if (absl::Status status = flush(); !status.ok()) return status;
    const auto deadline = std::chrono::steady_clock::now() + busy_tables_waited_for;
    for (int rounds = 0;;) {
      if (absl::Status status = delete_inner_tables(); !status.ok()) return status;
      remains = has_rows();
      if (!remains.value_or(false)) return remains.status();
      if (rounds == split_rounds_max || std::chrono::steady_clock::now() > deadline) return delete_logically();
      const rocksdb::Status split = split_crossing_tables();
      if (split.ok()) {
        ++rounds;
      } else if (split.IsAborted() || split.IsInvalidArgument()) {  // A compaction has taken or replaced a table.
        std::this_thread::sleep_for(std::chrono::milliseconds(20));
      } else {
        return removal_status(split);
      }
    }
  }

 private:
  [[nodiscard]] absl::StatusOr<bool> has_rows() const {
    const ReadSnapshot snapshot(rocks_.db(), {});
    rocksdb::ReadOptions options;
    options.snapshot = snapshot.get();
    options.fill_cache = false;
    bool is_found = false;
    const auto stop_at_first = [&is_found](std::string_view /*key*/, std::string_view /*value*/) {
      is_found = true;
      return false;
    };
    const rocksdb::Status status = scan(rocks_.db(), rocks_.state(), options, {begin_, end_}, stop_at_first);
    if (!status.ok()) return removal_status(status);
    return is_found;
  }

  absl::Status flush() { return removal_status(rocks_.db().Flush(rocksdb::FlushOptions(), rocks_.state())); }

  // RocksDB skips level 0 and the tables that are being compacted.
  absl::Status delete_inner_tables() {
    const rocksdb::Slice begin = slice(begin_);
    const rocksdb::Slice end = slice(end_);
    return removal_status(rocksdb::DeleteFilesInRange(&rocks_.db(), rocks_.state(), &begin, &end, false));
  }

  // Splits each table within its level, except that level 0 can only be compacted into level 1.
  rocksdb::Status split_crossing_tables() {
    for (int level = 0; level < rocks_.db().NumberLevels(rocks_.state()); ++level) {
      const std::vector<rocksdb::SstFileMetaData> tables = overlapping_tables(level);
      if (std::ranges::any_of(tables, &rocksdb::SstFileMetaData::being_compacted)) return rocksdb::Status::Aborted();
      std::vector<std::string> names;
      for (const rocksdb::SstFileMetaData& table : tables) {
        if (level == 0 || table.smallestkey < begin_ || table.largestkey >= end_) names.push_back(table.name);
      }
      if (level == 0 && !names.empty()) {
        if (rocksdb::Status status = compact(names, 1); !status.ok()) return status;
        continue;
      }
      for (const std::string& name : names) {
        if (rocksdb::Status status = compact({name}, level); !status.ok()) return status;
      }
    }
    return rocksdb::Status::OK();
  }

  [[nodiscard]] std::vector<rocksdb::SstFileMetaData> overlapping_tables(int level) const {
    rocksdb::ColumnFamilyMetaData family;
    rocks_.db().GetColumnFamilyMetaData(rocks_.state(), &family);
    std::vector<rocksdb::SstFileMetaData> tables;
    for (const rocksdb::SstFileMetaData& table : family.levels.at(static_cast<std::size_t>(level)).files) {
      if (table.largestkey >= begin_ && table.smallestkey < end_) tables.push_back(table);
    }
    return tables;
  }

  rocksdb::Status compact(const std::vector<std::string>& names, int output_level) {
    rocksdb::CompactionOptions options;
    options.compression = rocksdb::kDisableCompressionOption;  // which selects that of the column family
    options.output_file_size_limit = rocks_.sizing().table_file_bytes;
    return rocks_.db().CompactFiles(options, rocks_.state(), names, output_level);
  }

  absl::Status delete_logically() {
    rocksdb::WriteOptions options;
    options.disableWAL = true;  // like all writes of the state
    const rocksdb::Status status = rocks_.db().DeleteRange(options, rocks_.state(), slice(begin_), slice(end_));
    return status.ok() ? flush() : removal_status(status);
  }

  RocksDb& rocks_;
  const std::string& begin_;
  const std::string& end_;
};

}  // namespace

void TableSplitter::split_at(std::vector<std::string> keys) {
  const std::lock_guard lock(mutex_);
  keys_ = std::move(keys);
}

std::unique_ptr<rocksdb::SstPartitioner> TableSplitter::CreatePartitioner(
    const rocksdb::SstPartitioner::Context& /*context*/) const {
  const std::lock_guard lock(mutex_);
  return keys_.empty() ? nullptr : std::make_unique<KeyPartitioner>(keys_);
}

absl::Status remove_range(RocksDb& rocks, const std::string& begin, const std::string& end) {
  return RangeRemoval(rocks, begin, end).run();
}

}  // namespace chasqui::storage
