// The core's Store on RocksDB: the column family `state`, written without the WAL.
//
// get() and write() belong to the node's own thread. All else may be called from any thread: reads of a snapshot are
// served beside the reactor. A failure of RocksDB never comes back: it ends the process (RocksDb::fail).
//
// After a crash the store is a prefix of its writes. What is certain of it is told by flushed_applied(): the applied
// index, per shard, of the rows that are on the disk already. The log may be dropped only behind it.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "core/base/ids.h"
#include "core/io.h"
#include "core/store.h"
#include "proto/state.pb.h"
#include "storage/rocks_db.h"

namespace chasqui::storage {

// The rows as they were at one moment. Holds old versions of rows back from being dropped: let go when read.
class ReadSnapshot {
 public:
  ReadSnapshot(rocksdb::DB& db, ReplacementGate::Pass pass)
      : db_(db), pass_(std::move(pass)), snapshot_(db.GetSnapshot()) {}
  ~ReadSnapshot() { db_.ReleaseSnapshot(snapshot_); }
  ReadSnapshot(const ReadSnapshot&) = delete;
  ReadSnapshot& operator=(const ReadSnapshot&) = delete;
  [[nodiscard]] const rocksdb::Snapshot* get() const { return snapshot_; }
  [[nodiscard]] const ReplacementGate::Pass& pass() const { return pass_; }

 private:
  rocksdb::DB& db_;
  ReplacementGate::Pass pass_;
  const rocksdb::Snapshot* snapshot_;
};

// How far RocksDB is behind its writes.
struct StoreLoad {
  std::uint64_t memtables_waiting = 0;  // of the state
  std::uint64_t memtable_bytes = 0;     // in the state's memtable that is being filled
  std::uint64_t level_0_files = 0;      // the larger of both families'
  bool slowed = false;                  // RocksDB slows writes down, or has stopped them
};

class RocksStore final : public Store {
 public:
  RocksStore(RocksDb& rocks, ShardCount shards);  // `rocks` outlives it
  ~RocksStore() override;

  [[nodiscard]] std::optional<std::string> get(std::string_view key) const override;
  [[nodiscard]] std::optional<CachedRow> get_cached(std::string_view key) const override;
  void prefetch(std::string_view key) const;  // loads the blocks that get_cached() needs
  void write(const WriteBatch& batch) override;
  // The number of calls of get() and get_cached(), and of rows that write() has put or deleted, since the store was
  // opened.
  [[nodiscard]] std::uint64_t row_lookups() const { return row_lookups_.load(std::memory_order_relaxed); }
  [[nodiscard]] std::uint64_t rows_written() const { return rows_written_.load(std::memory_order_relaxed); }

  // For brief reads, such as those of a Read output. A replacement of a shard (staging.h) that begins later waits for
  // it. It shows nothing reliable of a shard that is being replaced already, which the core does not read.
  [[nodiscard]] std::shared_ptr<const ReadSnapshot> snapshot() const;
  // Like snapshot(), but first waits until no shard is being replaced. Not for the node's thread.
  [[nodiscard]] std::shared_ptr<const ReadSnapshot> snapshot_of_whole_shards() const;
  // For read_in_bulk() only. It delays no replacement, so it may be kept for hours.
  [[nodiscard]] std::shared_ptr<const ReadSnapshot> snapshot_for_scans() const;

  [[nodiscard]] RangeResult read(const ReadSnapshot& snapshot, const RangeRead& range) const;
  // For a search, whose rows would displace those that chat needs.
  [[nodiscard]] RangeResult read_uncached(const ReadSnapshot& snapshot, const RangeRead& range) const;
  // For scrubs and copies of a shard. It does not fill the cache, and it returns a read error instead of ending the
  // process. Unavailable: the shard has been replaced since the snapshot was taken, or was being replaced then.
  [[nodiscard]] absl::StatusOr<RangeResult> read_in_bulk(const ReadSnapshot& snapshot, const RangeRead& range) const;
  // Whether read_in_bulk() can still read the shard from this snapshot.
  [[nodiscard]] bool is_intact(const ReadSnapshot& snapshot, ShardId shard) const;
  // An estimate of the disk space that the range takes, from the tables' indexes.
  [[nodiscard]] std::uint64_t approximate_bytes(const std::string& begin, const std::string& end) const;

  // Writes all that is in memory to the disk and waits for it.
  void flush_state() const;
  // The shards that can have rows here, in ascending order: all of cell 0, that of the cluster map, and those of the
  // other cells that have any or are being replaced.
  [[nodiscard]] std::vector<ShardId> shards() const;

  // Of every shard that has rows on the disk, as of now.
  [[nodiscard]] std::vector<StoreFlushed::Shard> flushed_applied() const;
  [[nodiscard]] RaftIndex flushed_applied(ShardId shard) const;
  // After each flush, on a thread of RocksDB: be short. nullptr: none any more.
  void set_on_flushed(std::function<void(std::vector<StoreFlushed::Shard>)> callback);

  // Where the shard's state came from, if another replica's took its place. NotFound, DataLoss: as below.
  [[nodiscard]] absl::StatusOr<state::Ingested> ingested(ShardId shard) const;
  // The shard's numbers as get() sees them. NotFound: the shard has never applied anything. DataLoss: damaged.
  [[nodiscard]] absl::StatusOr<state::Shard> numbers(ShardId shard) const;

  // RocksDB's estimate of the bytes that compactions have to rewrite until every level is within its target size.
  [[nodiscard]] std::uint64_t compaction_pending_bytes() const;

  [[nodiscard]] StoreLoad load() const;
  // Whether new commands should wait: before RocksDB would slow a write down, which would stop the node's thread.
  [[nodiscard]] bool behind(const StoreLoad& load) const;

 private:
  [[nodiscard]] rocksdb::Status get_row(const rocksdb::ReadOptions& options, std::string_view key,
                                        std::string& value) const;
  [[nodiscard]] absl::StatusOr<RangeResult> scan_rows(const rocksdb::ReadOptions& options,
                                                      const RangeRead& range) const;
  RocksDb& rocks_;
  const ShardCount shards_;
  mutable std::atomic<std::uint64_t> row_lookups_{0};
  std::atomic<std::uint64_t> rows_written_{0};
};

}  // namespace chasqui::storage
