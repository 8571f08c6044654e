// Copies the snapshots and files of a store into a history.
#pragma once

#include <atomic>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "runtime/backup/reader.h"
#include "runtime/media/file_store.h"
#include "storage/rocks_store.h"

namespace chasqui::backup {

// Passes all rows of a shard, as of one moment, to `sink`. DataLoss if they do not match the shard's checksums.
[[nodiscard]] absl::StatusOr<format::ShardManifest> scan_shard(const storage::RocksStore& store, ShardId shard,
                                                               const RowSink& sink);

// Writes a shard's rows, and then its manifest with `time_ms`. `on_file` gets each file before the row that names it.
[[nodiscard]] absl::Status write_rows(const Repository& history, std::uint64_t backup, const storage::RocksStore& store,
                                      ShardId shard, const Progress& progress,
                                      std::optional<std::int64_t> time_ms = std::nullopt,
                                      const std::function<absl::Status(const FileRef&)>& on_file = nullptr);

// Whether a Writer has failed to read an attachment from the server's disk or object store.
[[nodiscard]] bool is_unreadable_file(const absl::Status& status);

// One job. Several threads may work on different shards.
class Writer {
 public:
  // `verifies_files`: each new part of a file is read back. The job waits `waits_max` times for 100 ms for files that
  // are still being copied to this node.
  Writer(const Repository& history, const FileStore& files, Progress progress, bool verifies_files, int waits_max = 200)
      : history_(history),
        files_(files),
        progress_(std::move(progress)),
        verifies_files_(verifies_files),
        waits_left_(waits_max) {}

  // `time_ms` goes into the manifest. The parts of files in `damaged_paths` are written again.
  [[nodiscard]] absl::Status write_snapshot(std::uint64_t backup, const storage::RocksStore& store, ShardId shard,
                                            std::optional<std::int64_t> time_ms = std::nullopt,
                                            const std::vector<std::string>& damaged_paths = {});
  // Writes the parts that are not in `existing`, the sorted listing of the shard's files. If this node does not have
  // the file, it records the loss if `records_loss`, and otherwise returns NotFound.
  [[nodiscard]] absl::Status write_file(const FileRef& file, const std::vector<std::string>& existing,
                                        bool records_loss);

  [[nodiscard]] std::uint64_t lost_files() const { return lost_files_; }  // that this node does not have

 private:
  [[nodiscard]] absl::StatusOr<std::shared_ptr<const storage::BlobReader>> open_file(const FileRef& file);

  const Repository& history_;
  const FileStore& files_;
  const Progress progress_;
  const bool verifies_files_;
  std::atomic<std::uint64_t> lost_files_{0};
  std::atomic<int> waits_left_;
};

}  // namespace chasqui::backup
