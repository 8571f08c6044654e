// The sealed objects of a backup destination, and their names (docs/internals/backup.md).
//
// Each history, which is one cluster in one history epoch, has a folder of its own. A restored copy therefore never
// writes to the backups of its original. Thread-safe.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/base/ids.h"
#include "core/store.h"
#include "proto/backup.pb.h"
#include "runtime/backup/destination.h"
#include "runtime/backup/envelope.h"
#include "runtime/base/status_macros.h"

namespace chasqui::backup {

// One reference to an attachment. Each has its own copy, so pruning never races with a new reference to the same bytes.
struct FileRef {
  ShardId shard;
  std::uint64_t stored_index = 0;
  std::string hash;
  std::uint64_t size_bytes = 0;

  [[nodiscard]] static std::optional<FileRef> of(const Row& row);
  [[nodiscard]] std::uint64_t parts() const { return (size_bytes + chunk_bytes - 1) / chunk_bytes; }
};

struct SegmentName {
  std::uint64_t first = 0;
  std::uint64_t last = 0;
  bool is_gap = false;

  [[nodiscard]] std::string path(ShardId shard) const;
};

[[nodiscard]] std::string history_name(HistoryEpoch epoch, const std::string& cluster);
[[nodiscard]] std::string manifest_path(std::uint64_t backup, ShardId shard);
[[nodiscard]] std::string chunk_path(std::uint64_t backup, ShardId shard, const std::string& attempt,
                                     std::uint64_t chunk);
[[nodiscard]] std::string files_folder(ShardId shard);
[[nodiscard]] std::uint64_t leading_number(std::string_view name);  // 0 if there is none

class Repository {
 public:
  Repository(std::shared_ptr<Destination> destination, Key key) : destination_(std::move(destination)), key_(key) {}
  static absl::StatusOr<Repository> open(const Location& location);

  // These three are for the root.
  [[nodiscard]] absl::StatusOr<std::vector<std::string>> histories() const { return list("histories/"); }
  [[nodiscard]] absl::StatusOr<Repository> open_history(const std::string& name) const;  // checks the key
  [[nodiscard]] absl::StatusOr<Repository> open_or_create_history(const std::string& name) const;

  [[nodiscard]] absl::Status put(const std::string& path, std::string_view content) const;
  [[nodiscard]] absl::StatusOr<std::string> get(const std::string& path) const;  // DataLoss if it is missing
  template <class Message>
  [[nodiscard]] absl::StatusOr<Message> read(const std::string& path) const {
    CHASQUI_ASSIGN(content, get(path));
    Message message;
    if (!message.ParseFromString(content)) return damaged(path, "cannot be decoded");
    return message;
  }
  [[nodiscard]] absl::StatusOr<std::vector<std::string>> list(const std::string& folder) const {
    return destination_->list(prefix_ + folder);
  }
  [[nodiscard]] absl::Status remove(const std::string& path) const { return destination_->remove(prefix_ + path); }
  void cancel() const { destination_->cancel(); }

  [[nodiscard]] absl::StatusOr<std::vector<SegmentName>> segments(ShardId shard) const;  // by first index
  // The parts are NAME.0, NAME.1 and so on. NAME.lost records that the server did not have the file.
  [[nodiscard]] std::string file_name(const FileRef& file) const;
  [[nodiscard]] absl::Status damaged(const std::string& path, std::string_view how) const;

 private:
  std::shared_ptr<Destination> destination_;
  Key key_;
  std::string prefix_;
};

}  // namespace chasqui::backup
