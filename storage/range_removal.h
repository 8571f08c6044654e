// Removes a key range of the state from the table files themselves.
//
// A range deletion would be atomic, but it frees no space until a compaction reaches it. Any open snapshot also keeps
// it alive, and tables that are ingested later must then lie above it, where they are rewritten or stall all writes.
// Instead, the few tables that cross the range's boundaries are split there, and the tables inside it are deleted. That
// rewrites levels 0 and 1 and two tables of each other level, however large the range or the store is.
#pragma once

#include <rocksdb/sst_partitioner.h>

#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "absl/status/status.h"

namespace chasqui::storage {

class RocksDb;

// Makes compactions start a new table at each of the given keys. Any thread.
class TableSplitter final : public rocksdb::SstPartitionerFactory {
 public:
  void split_at(std::vector<std::string> keys);

  [[nodiscard]] const char* Name() const override { return "chasqui.TableSplitter"; }
  [[nodiscard]] std::unique_ptr<rocksdb::SstPartitioner> CreatePartitioner(
      const rocksdb::SstPartitioner::Context& context) const override;

 private:
  mutable std::mutex mutex_;
  std::vector<std::string> keys_;
};

// On success, the range is durably empty. Until then it may show any mixture of current and outdated rows, also to
// older snapshots, and a failure or a crash leaves it so. Nothing may write to the range meanwhile.
// If the range looks empty already, it must be so durably. That holds for a shard, which never deletes its last row.
[[nodiscard]] absl::Status remove_range(RocksDb& rocks, const std::string& begin, const std::string& end);

}  // namespace chasqui::storage
