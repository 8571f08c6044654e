// Copies the snapshots, log entries and files of a store into a history.
#pragma once

#include <atomic>
#include <functional>
#include <string>
#include <vector>

#include "runtime/backup/reader.h"
#include "runtime/media/file_store.h"
#include "storage/rocks_store.h"

namespace chasqui::backup {

// Passes all rows of a shard, as of one moment, to `sink`. DataLoss if they do not match the shard's checksums.
[[nodiscard]] absl::StatusOr<format::ShardManifest> scan_shard(const storage::RocksStore& store, ShardId shard,
                                                               const RowSink& sink);

// One job. Several threads may work on different shards.
class Writer {
 public:
  // `verifies_files`: each new part of a file is read back.
  Writer(const Repository& history, const FileStore& files, Progress progress, bool verifies_files)
      : history_(history), files_(files), progress_(std::move(progress)), verifies_files_(verifies_files) {}

  [[nodiscard]] absl::Status write_snapshot(std::uint64_t backup, const storage::RocksStore& store, ShardId shard);
  // Archives the next segment from `first` to at most `last`, after its files. If the log no longer has `first`, it
  // writes nothing and returns the gap.
  [[nodiscard]] absl::StatusOr<SegmentName> write_segment(const storage::RocksDb& rocks, ShardId shard, RaftIndex first,
                                                          RaftIndex last);

  [[nodiscard]] std::uint64_t lost_files() const { return lost_files_; }  // that this node does not have

 private:
  [[nodiscard]] absl::Status write_file(const FileRef& file, const std::vector<std::string>& existing);
  [[nodiscard]] absl::StatusOr<std::shared_ptr<const storage::BlobReader>> open_file(const std::string& hash);

  const Repository& history_;
  const FileStore& files_;
  const Progress progress_;
  const bool verifies_files_;
  std::atomic<std::uint64_t> lost_files_{0};
  std::atomic<int> waits_left_{200};  // of 100 ms, for files that are still being copied to this node
};

}  // namespace chasqui::backup
