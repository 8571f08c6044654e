// What the rows of a process's nodes say of files: which conversations have one, and since when. Any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/ids.h"
#include "core/media/retention.h"
#include "storage/node_store.h"

namespace chasqui {

// One `B hash conv` (design_reference.md, Data).
struct FileRow {
  std::size_t node = 0;  // its place in the process
  ShardId shard;
  std::string hash;
  std::uint64_t size_bytes = 0;
  RaftIndex stored;  // by that entry; 0: unknown
  std::string direct_id = {};
  bool is_moved = false;
  ConversationId conversation = {};

  [[nodiscard]] static FileRow of(std::size_t node, ShardId shard, const media::Reference& row) {
    return {node, shard, row.hash, row.size_bytes, row.stored, row.direct_id, row.is_moved, row.conversation};
  }
};

// A media::ReadRows over a snapshot of a store.
class RowScan {
 public:
  explicit RowScan(const storage::RocksStore& store) : store_(store), snapshot_(store.snapshot_for_scans()) {}

  std::optional<RangeResult> operator()(const RangeRead& range) const;
  // If so, its reads fail although nothing is damaged.
  [[nodiscard]] bool was_replaced(ShardId shard) const { return !store_.is_intact(*snapshot_, shard); }

 private:
  const storage::RocksStore& store_;
  std::shared_ptr<const storage::ReadSnapshot> snapshot_;
};

class FileRows {
 public:
  explicit FileRows(std::vector<storage::NodeStore*> stores) : stores_(std::move(stores)) {}

  [[nodiscard]] std::size_t nodes() const { return stores_.size(); }
  [[nodiscard]] std::vector<ShardId> shards(std::size_t node) const;         // that can have rows at that node
  [[nodiscard]] std::uint32_t level(std::size_t node, ShardId shard) const;  // 0 without a replica
  // Reads from a snapshot of that node's store, taken now.
  [[nodiscard]] RowScan snapshot(std::size_t node) const;
  // Returns once no shard of that node's store is being replaced. The lookups below wait likewise, so only background
  // work may use them.
  void wait_for_replacement(std::size_t node) const { (void)stores_[node]->store().snapshot_of_whole_shards(); }
  // All that need this file on the disk or among the moved objects, at all nodes.
  [[nodiscard]] std::vector<FileRow> of(const std::string& hash) const;
  [[nodiscard]] std::vector<FileRow> including_direct(const std::string& hash) const;
  [[nodiscard]] bool needs_local_file(const std::string& hash) const;
  [[nodiscard]] bool is_named(const std::string& hash) const;
  // Whether a lookup finds the row that the entry `stored` created. A deletion needs more: core/media/retention.h.
  [[nodiscard]] bool has_row(std::size_t node, ShardId shard, const std::string& hash, RaftIndex stored) const;
  [[nodiscard]] bool has_direct_row(std::size_t node, ShardId shard, const std::string& hash,
                                    const std::string& id) const;

 private:
  // Adds rows from `begin` on; where to go on: empty, if those are all.
  [[nodiscard]] std::string page(const storage::ReadSnapshot& snapshot, std::size_t node, ShardId shard,
                                 const std::string& begin, std::uint64_t rows_max, std::vector<FileRow>& rows) const;
  void add(const storage::ReadSnapshot& snapshot, std::size_t node, ShardId shard, const std::string& hash,
           std::vector<FileRow>& rows) const;

  const std::vector<storage::NodeStore*> stores_;
};

}  // namespace chasqui
