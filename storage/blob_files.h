// The blobs that a process holds: files named by their BLAKE2b-256, each content once, whatever names it.
//
//   files/3f/3f9a...        the bytes
//   files/3f/3f9a....sums   CRC32C of each 64 KiB of them
//   files/3f/3f9a....moved  instead of the bytes: the names of the objects that have them now, one a line
//
// A blob is there whole and synced, or not at all. What is read is compared with its sums first: a wrong byte is never
// given out. Thread-safe.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "storage/blob_reader.h"
#include "storage/blob_sums.h"
#include "storage/disk_space.h"
#include "storage/partial_blob.h"

namespace chasqui::storage {

// A blob whose bytes are in an object store.
struct MovedBlob {
  BlobSums sums;
  std::vector<std::string> objects;  // each has all of them
};

class BlobFiles {
 public:
  // `disk`: on which it lies, and which outlives it; nullptr: there is always room.
  static absl::StatusOr<std::unique_ptr<BlobFiles>> open(std::string directory, DiskSpace* disk = nullptr);
  // Unlike open(), this does not create the directory.
  BlobFiles(std::string directory, DiskSpace* disk) : directory_(std::move(directory)), disk_(disk) {}

  [[nodiscard]] const std::string& directory() const { return directory_; }
  // Before so many bytes are written to a file that will be kept here. ResourceExhausted: messages need that room.
  [[nodiscard]] absl::Status room_for(std::uint64_t bytes) const;

  [[nodiscard]] bool has(std::string_view hash) const;
  // It is there, and stays for another day.
  [[nodiscard]] bool hold(std::string_view hash) const;
  // Since when, in ns since the Unix epoch; 0: it is not there.
  [[nodiscard]] std::int64_t held_since(std::string_view hash) const;
  // NotFound: it is not there. DataLoss: its sums cannot be read.
  [[nodiscard]] absl::StatusOr<std::shared_ptr<const BlobReader>> read(std::string_view hash) const;
  // Takes the file over, under the name of its hash.
  absl::Status keep(PartialBlob& blob) const;
  // Removes all of its files.
  void discard(std::string_view hash) const;
  void for_each(const std::function<void(const std::string& hash)>& visit) const;
  // Visits every local or moved blob with the time at which it was last held or moved, in ns since the Unix epoch.
  void for_each_with_time(const std::function<void(const std::string& hash, std::int64_t time)>& visit) const;
  // Removes the blob unless it has been held or moved again since for_each_with_time() reported `time`.
  [[nodiscard]] bool remove_if_unchanged(std::string_view hash, std::int64_t time) const;
  // Reads the whole blob, and checks its checksums and its hash. Returns DataLoss if it is damaged, and Cancelled if
  // `throttle`, which receives the size of each chunk, returns false.
  [[nodiscard]] absl::Status verify(std::string_view hash, const std::function<bool(std::uint64_t)>& throttle) const;
  // Renames a damaged blob to HASH.damaged. That file is removed when an intact copy arrives or the blob is swept.
  void set_aside(std::string_view hash) const;

  [[nodiscard]] bool has_moved(std::string_view hash) const;
  // NotFound: it has not moved.
  [[nodiscard]] absl::StatusOr<MovedBlob> moved(std::string_view hash) const;
  // Objects have the bytes, and those here go. Aborted: somebody has held it after `since`, and may need them here.
  absl::Status move_out(std::string_view hash, const std::vector<std::string>& objects, std::int64_t since) const;
  // The same of one whose bytes never were here.
  absl::Status note_moved(std::string_view hash, const MovedBlob& moved) const;
  // Removes the marker and the sums of a blob that moved before that time, unless its bytes are here again.
  void forget_moved(std::string_view hash, std::int64_t before) const;
  // Those that moved at `since` or later.
  void for_each_moved(std::int64_t since, const std::function<void(const std::string& hash)>& visit) const;

 private:
  [[nodiscard]] std::string folder_of(std::string_view hash) const;
  [[nodiscard]] std::string path_of(std::string_view hash) const;
  // `end`: of the names of their files. With the time of each file's last change.
  void visit_all(std::string_view end,
                 const std::function<void(const std::string& hash, std::int64_t time)>& visit) const;
  absl::Status mark_moved(std::string_view hash, const std::vector<std::string>& objects) const;

  const std::string directory_;
  DiskSpace* const disk_;
  mutable std::mutex moving_;  // so that no bytes go while somebody takes hold of them, or brings them anew
};

}  // namespace chasqui::storage
