// The sealed objects of a backup destination (docs/internals/backup.md).
//
// Each history, which is one cluster in one history epoch, has a folder of its own. A restored copy therefore never
// writes to the backups of its original. Thread-safe.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/backup/inventory.h"
#include "runtime/backup/destination.h"
#include "runtime/backup/envelope.h"
#include "runtime/base/status_macros.h"

namespace chasqui::backup {

static_assert(file_part_bytes == chunk_bytes);

// The object that a DataLoss of a Repository is about.
[[nodiscard]] Fault fault_of(const absl::Status& damage);

class Repository {
 public:
  Repository(std::shared_ptr<Destination> destination, Key key) : destination_(std::move(destination)), key_(key) {}
  static absl::StatusOr<Repository> open(const Location& location);
  [[nodiscard]] const Key& encryption_key() const { return key_; }

  // These are for the root.
  [[nodiscard]] absl::StatusOr<std::vector<std::string>> histories() const { return list("histories/"); }
  [[nodiscard]] absl::StatusOr<Repository> open_history(const std::string& name) const;  // checks the key
  [[nodiscard]] absl::StatusOr<Repository> open_or_create_history(const std::string& name) const;
  [[nodiscard]] Repository unchecked_history(const std::string& name) const;
  [[nodiscard]] Repository unmarked_history(const std::string& name) const;  // for reading, in either layout
  [[nodiscard]] Repository folder(const std::string& name) const;            // for objects that are no history
  [[nodiscard]] absl::Status put_history_marker(const std::string& name, Layout layout) const;

  [[nodiscard]] Layout layout() const { return layout_; }                          // when the history was opened
  [[nodiscard]] Repository with_local_copies(const std::string& directory) const;  // see destination.h
  // Its writes to a directory fail unless the object at `path` exists, so that none goes to a bare mount point.
  [[nodiscard]] Repository requiring(const std::string& path) const;
  // A hint for readers that requests are slow, so they should make several at once.
  [[nodiscard]] Repository with_read_ahead() const;
  [[nodiscard]] bool reads_ahead() const { return reads_ahead_; }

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
    return destination_->list(prefix_ + folder, marker_);
  }
  [[nodiscard]] absl::Status remove(const std::string& path) const {
    return destination_->remove(prefix_ + path, marker_);
  }
  [[nodiscard]] absl::Status check_marker() const;  // Unavailable if the destination does not show the history now
  void cancel() const { destination_->cancel(); }

  // For objects that consist of several sealed parts. A part's name is the object's path and `suffix`.
  [[nodiscard]] std::string seal_part(const std::string& path, const std::string& suffix,
                                      std::string_view content) const;
  [[nodiscard]] absl::StatusOr<std::string> unseal_part(const std::string& path, const std::string& suffix,
                                                        std::string sealed) const;
  [[nodiscard]] absl::Status put_raw(const std::string& path, const std::string& bytes) const;
  // With `bytes` 0, the whole object.
  [[nodiscard]] absl::StatusOr<std::string> get_raw(const std::string& path, std::uint64_t offset = 0,
                                                    std::uint64_t bytes = 0) const;

  // The parts are NAME.0, NAME.1 and so on. NAME.lost records that the server did not have the file.
  [[nodiscard]] std::string file_name(const FileRef& file) const;
  [[nodiscard]] absl::Status damaged(const std::string& path, std::string_view how) const;
  [[nodiscard]] absl::Status damaged(const Fault& fault) const;

 private:
  std::shared_ptr<Destination> destination_;
  Key key_;
  std::string prefix_;
  std::string marker_;  // of the history; empty for the root
  Layout layout_ = Layout::Segments;
  bool reads_ahead_ = false;
};

}  // namespace chasqui::backup
