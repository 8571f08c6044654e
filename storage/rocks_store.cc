#include "storage/rocks_store.h"

#include <rocksdb/version.h>
#include <rocksdb/write_batch.h>

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/keys.h"
#include "storage/scan.h"

namespace chasqui::storage {
namespace {

bool is_one_row(const RangeRead& range) {
  return range.end.size() == range.begin.size() + 1 && range.end.back() == '\0' &&
         std::string_view(range.end).substr(0, range.begin.size()) == range.begin;
}

}  // namespace

RocksStore::RocksStore(RocksDb& rocks, ShardCount shards) : rocks_(rocks), shards_(shards) {}

RocksStore::~RocksStore() {
  set_on_flushed(nullptr);
}

rocksdb::Status RocksStore::get_row(const rocksdb::ReadOptions& options, std::string_view key,
                                    std::string& value) const {
  rocksdb::PinnableSlice pinned;
  const rocksdb::Status status = rocks_.db().Get(options, rocks_.state(), slice(key), &pinned);
  if (status.ok()) {
    value.assign(pinned.data(), pinned.size());
  } else if (!status.IsNotFound() && !(status.IsIncomplete() && options.read_tier == rocksdb::kBlockCacheTier)) {
    rocks_.fail(from_rocksdb("cannot read a row of the store", status));
  }
  return status;
}

std::optional<std::string> RocksStore::get(std::string_view key) const {
  row_lookups_.fetch_add(1, std::memory_order_relaxed);
  std::string value;
  if (!get_row(rocksdb::ReadOptions(), key, value).ok()) return std::nullopt;
  return value;
}

std::optional<CachedRow> RocksStore::get_cached(std::string_view key) const {
  row_lookups_.fetch_add(1, std::memory_order_relaxed);
  rocksdb::ReadOptions options;
  options.read_tier = rocksdb::kBlockCacheTier;
  std::string value;
  const rocksdb::Status status = get_row(options, key, value);
  // If the table file is not open, older versions report success with an empty value (RocksDB's pull request 12443).
  constexpr bool is_empty_value_reliable = ROCKSDB_MAJOR * 100 + ROCKSDB_MINOR >= 902;
  if (status.IsIncomplete() || (status.ok() && value.empty() && !is_empty_value_reliable)) return std::nullopt;
  return status.ok() ? CachedRow{std::move(value)} : CachedRow{};
}

void RocksStore::prefetch(std::string_view key) const {
  std::string value;
  (void)get_row(rocksdb::ReadOptions(), key, value);
}

void RocksStore::write(const WriteBatch& batch) {
  if (batch.writes.empty()) return;
  rows_written_.fetch_add(batch.writes.size(), std::memory_order_relaxed);
  constexpr std::size_t framing_bytes_max = 16;  // of the batch, and of each row
  std::size_t bytes = framing_bytes_max;
  for (const Write& write : batch.writes) {
    bytes += framing_bytes_max + write.key.size() + (write.value ? write.value->size() : 0);
  }
  rocksdb::WriteBatch rows(bytes);
  rocksdb::Status status;
  for (const Write& write : batch.writes) {
    status = write.value ? rows.Put(rocks_.state(), slice(write.key), slice(*write.value))
                         : rows.Delete(rocks_.state(), slice(write.key));
    CHASQUI_ASSERT(status.ok(), "a batch in memory takes every row");
  }
  rocksdb::WriteOptions options;
  options.disableWAL = true;  // the Raft log is its log
  status = rocks_.db().Write(options, &rows);
  if (!status.ok()) rocks_.fail(from_rocksdb("cannot write to the store", status));
}

std::shared_ptr<const ReadSnapshot> RocksStore::snapshot() const {
  return std::make_shared<const ReadSnapshot>(rocks_.db(), rocks_.gate().enter());
}

std::shared_ptr<const ReadSnapshot> RocksStore::snapshot_of_whole_shards() const {
  return std::make_shared<const ReadSnapshot>(rocks_.db(), rocks_.gate().enter_between_replacements());
}

std::shared_ptr<const ReadSnapshot> RocksStore::snapshot_for_scans() const {
  return std::make_shared<const ReadSnapshot>(rocks_.db(), ReplacementGate::Pass{rocks_.gate().enter().finished, {}});
}

bool RocksStore::is_intact(const ReadSnapshot& snapshot, ShardId shard) const {
  return rocks_.gate().is_intact(snapshot.pass(), keys::shard_begin(shard), keys::shard_end(shard));
}

std::uint64_t RocksStore::approximate_bytes(const std::string& begin, const std::string& end) const {
  rocksdb::SizeApproximationOptions options;
  options.include_memtables = true;
  const rocksdb::Range range(slice(begin), slice(end));
  std::uint64_t bytes = 0;
  return rocks_.db().GetApproximateSizes(options, rocks_.state(), &range, 1, &bytes).ok() ? bytes : 0;
}

RangeResult RocksStore::read(const ReadSnapshot& snapshot, const RangeRead& range) const {
  RangeResult result;
  rocksdb::ReadOptions options;
  options.snapshot = snapshot.get();
  if (range.begin >= range.end) return result;
  if (is_one_row(range) && range.rows_max > 0) {
    std::string value;
    if (get_row(options, range.begin, value).ok()) result.rows.push_back({range.begin, std::move(value)});
    return result;
  }
  absl::StatusOr<RangeResult> rows = scan_rows(options, range);
  if (!rows.ok()) rocks_.fail(rows.status());
  return *std::move(rows);
}

RangeResult RocksStore::read_uncached(const ReadSnapshot& snapshot, const RangeRead& range) const {
  if (range.begin >= range.end || is_one_row(range)) return read(snapshot, range);
  rocksdb::ReadOptions options;
  options.snapshot = snapshot.get();
  options.fill_cache = false;
  absl::StatusOr<RangeResult> rows = scan_rows(options, range);
  if (!rows.ok()) rocks_.fail(rows.status());
  return *std::move(rows);
}

absl::StatusOr<RangeResult> RocksStore::read_in_bulk(const ReadSnapshot& snapshot, const RangeRead& range) const {
  if (range.begin >= range.end) return RangeResult();
  rocksdb::ReadOptions options;
  options.snapshot = snapshot.get();
  options.fill_cache = false;
  absl::StatusOr<RangeResult> rows = scan_rows(options, range);
  if (rocks_.gate().is_intact(snapshot.pass(), range.begin, range.end)) return rows;
  return absl::UnavailableError("a replica was replaced or moved away while it was being read: try again");
}

absl::StatusOr<RangeResult> RocksStore::scan_rows(const rocksdb::ReadOptions& options, const RangeRead& range) const {
  RangeResult result;
  std::uint64_t bytes = 0;
  const auto collect = [&](std::string_view key, std::string_view value) {
    result.more = result.rows.size() >= range.rows_max || (bytes >= range.bytes_max && !result.rows.empty());
    if (result.more) return false;
    result.rows.push_back({std::string(key), std::string(value)});
    bytes += key.size() + value.size();
    return true;
  };
  const rocksdb::Status status =
      scan(rocks_.db(), rocks_.state(), options, {range.begin, range.end, range.backwards}, collect);
  if (!status.ok()) return from_rocksdb("cannot read a range of the store", status);
  return result;
}

void RocksStore::flush_state() const {
  const rocksdb::Status status = rocks_.db().Flush(rocksdb::FlushOptions(), rocks_.state());
  if (!status.ok()) rocks_.fail(from_rocksdb("cannot flush the store", status));
}

RaftIndex RocksStore::flushed_applied(ShardId shard) const {
  rocksdb::ReadOptions options;
  options.read_tier = rocksdb::kPersistedTier;  // without what only memory has
  std::string value;
  if (!get_row(options, keys::numbers(shard), value).ok()) return RaftIndex{};
  state::Shard numbers;
  if (!numbers.ParseFromString(value)) {
    rocks_.fail(absl::DataLossError(absl::StrCat("the metadata row of shard ", shard.value(), " cannot be decoded")));
  }
  return RaftIndex(numbers.applied_index());
}

std::vector<ShardId> RocksStore::shards() const {
  std::vector<ShardId> shards;
  ShardId next;
  for (; next <= map_shard_of(shards_) && next.value() < shard_ids_max; next = next.next()) shards.push_back(next);
  const ReadSnapshot view(rocks_.db(), rocks_.gate().enter());
  const std::optional<ShardId> replaced = keys::shard_of(rocks_.gate().current_begin().value_or(""));
  const auto add_shards_before = [&](const std::string& end) {
    while (next.value() < shard_ids_max) {
      const RangeResult first = read(view, {keys::shard_begin(next), end, 1});
      const std::optional<ShardId> found = first.rows.empty() ? std::nullopt : keys::shard_of(first.rows[0].key);
      if (!found) return;
      shards.push_back(*found);
      next = found->next();
    }
  };
  if (replaced && *replaced >= next) {  // It cannot be read.
    add_shards_before(keys::shard_begin(*replaced));
    shards.push_back(*replaced);
    next = replaced->next();
  }
  add_shards_before(keys::shard_end(ShardId(shard_ids_max - 1)));
  return shards;
}

std::vector<StoreFlushed::Shard> RocksStore::flushed_applied() const {
  std::vector<StoreFlushed::Shard> flushed;
  for (const ShardId shard : shards()) {
    if (const RaftIndex applied = flushed_applied(shard)) flushed.push_back({shard, applied});
  }
  return flushed;
}

void RocksStore::set_on_flushed(std::function<void(std::vector<StoreFlushed::Shard>)> callback) {
  if (!callback) return rocks_.set_on_state_flushed(nullptr);
  rocks_.set_on_state_flushed([this, callback = std::move(callback)] { callback(flushed_applied()); });
}

absl::StatusOr<state::Shard> RocksStore::numbers(ShardId shard) const {
  const auto value = get(keys::numbers(shard));
  if (!value) return absl::NotFoundError(absl::StrCat("shard ", shard.value(), " has not applied any entries"));
  state::Shard numbers;
  if (numbers.ParseFromString(*value)) return numbers;
  return absl::DataLossError(absl::StrCat("the metadata row of shard ", shard.value(), " cannot be decoded"));
}

absl::StatusOr<state::Ingested> RocksStore::ingested(ShardId shard) const {
  const auto value = get(keys::ingested(shard));
  if (!value)
    return absl::NotFoundError(
        absl::StrCat("the state of shard ", shard.value(), " was not installed from a snapshot"));
  state::Ingested row;
  if (row.ParseFromString(*value)) return row;
  return absl::DataLossError(absl::StrCat("row `L ingested` of shard ", shard.value(), " cannot be decoded"));
}

std::uint64_t RocksStore::compaction_pending_bytes() const {
  std::uint64_t bytes = 0;
  const std::string& property = rocksdb::DB::Properties::kEstimatePendingCompactionBytes;
  return rocks_.db().GetAggregatedIntProperty(property, &bytes) ? bytes : 0;
}

StoreLoad RocksStore::load() const {
  StoreLoad load;
  rocksdb::DB& db = rocks_.db();
  std::uint64_t number = 0;
  if (db.GetIntProperty(rocks_.state(), rocksdb::DB::Properties::kNumImmutableMemTable, &number)) {
    load.memtables_waiting = number;
  }
  if (db.GetIntProperty(rocks_.state(), rocksdb::DB::Properties::kCurSizeActiveMemTable, &number)) {
    load.memtable_bytes = number;
  }
  load.level_0_files =
      static_cast<std::uint64_t>(std::max(rocks_.level_0_files(rocks_.state()), rocks_.level_0_files(rocks_.log())));
  if (db.GetIntProperty(rocksdb::DB::Properties::kIsWriteStopped, &number) && number != 0) load.slowed = true;
  if (db.GetIntProperty(rocksdb::DB::Properties::kActualDelayedWriteRate, &number) && number != 0) load.slowed = true;
  return load;
}

// RocksDB slows writes down when it begins its last memtable, so writes are refused once the one before it is a quarter
// full. The number of waiting memtables alone proves no overload: a purge or a backup can add a nearly empty one.
bool RocksStore::behind(const StoreLoad& load) const {
  const Sizing& sizing = rocks_.sizing();
  const auto unused = sizing.state_buffers_max - static_cast<int>(load.memtables_waiting) - 1;
  const bool lacks_memtables = unused < 1 || (unused == 1 && load.memtable_bytes >= sizing.state_buffer_bytes / 4);
  return load.slowed || lacks_memtables ||
         load.level_0_files >= static_cast<std::uint64_t>(sizing.level_0_behind_files);
}

}  // namespace chasqui::storage
