// Remembers the length and checksum of what this process has written to the files that the next start reads: the WALs,
// the manifest, CURRENT, FORMAT and the tail guard.
//
// These files cannot vouch for themselves. A record with a damaged length, a truncated file and a missing WAL all look
// like an interrupted write, which recovery drops silently. Only their writer knows the difference.
//
// The ledger also keeps a copy of every file except the WALs, so that it can rewrite a damaged one. All methods are
// thread-safe. A file and its entry change under one lock, so a concurrent write or deletion never looks like damage.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "storage/durable_file.h"

namespace chasqui::storage {

// The entry of one file.
class LedgerFile {
 public:
  using Write = std::function<absl::Status()>;
  // A manifest that outgrows this limit is still verified, but can no longer be rewritten.
  static constexpr std::uint64_t copy_bytes_max = 16 << 20;

  explicit LedgerFile(std::string path) : path_(std::move(path)) {}

  // Records that an existing file consists of `bytes`.
  void adopt(std::string bytes);
  // Calls `write`, and records that the file consists of `bytes` if it succeeds.
  absl::Status replace(std::string_view bytes, const Write& write);
  // Calls `write`, and records that the file begins with `bytes` if it succeeds. Requires an earlier replace().
  absl::Status overwrite(std::string_view bytes, const Write& write);

  // Records that the file is empty, and that a writer holds it open until end_appending().
  absl::Status begin_appending(bool keeps_copy);
  void end_appending();
  // Calls `write` to append `bytes`. After a rewrite() the writer's descriptor no longer leads to the file, so this
  // appends to the new file instead.
  absl::Status append(std::string_view bytes, const Write& write);
  // Syncs the file that rewrite() has created. Returns nullopt if there is none, and the writer must sync its own.
  [[nodiscard]] std::optional<absl::Status> sync_rewritten();

  // The file is about to be deleted, and is no longer verified.
  void retire();

  // Returns DataLoss if the file is missing, unreadable or not as written. Any other error means that the check did not
  // finish.
  [[nodiscard]] absl::Status verify();
  // Like verify(), but reads nothing. It finds only a file that was deleted, truncated or replaced.
  [[nodiscard]] absl::Status verify_presence();
  // Replaces the file atomically with the copy. Returns FailedPrecondition if there is no copy.
  [[nodiscard]] absl::Status rewrite();

 private:
  [[nodiscard]] absl::Status open_unchanged(Fd& file) const;
  void set_contents(std::string bytes);

  const std::string path_;
  std::mutex mutex_;
  bool exists_ = false;
  std::uint64_t bytes_ = 0;
  std::uint32_t crc_ = 0;
  std::optional<std::string> copy_;
  std::optional<std::uint64_t> open_inode_;  // set while a writer appends
  std::shared_ptr<const Fd> rewritten_;
};

class FileLedger {
 public:
  // Returns the entry for `path`. A new entry is not verified until its file is written.
  [[nodiscard]] std::shared_ptr<LedgerFile> file(const std::string& path);
  // Call this before deleting a file. Does nothing if `path` has no entry.
  void forget(const std::string& path);
  // Like storage::write_file(), and records the contents.
  absl::Status write_file(const std::string& directory, const std::string& name, std::string_view bytes);

  // Verifies all files, and returns the first damage or, if there is none, the first other error.
  [[nodiscard]] absl::Status verify();
  // Returns the first damage that LedgerFile::verify_presence() finds. It is cheap enough for every few seconds.
  [[nodiscard]] absl::Status verify_presence();
  // Rewrites every damaged file of which there is a copy. Returns the first error.
  [[nodiscard]] absl::Status rewrite_damaged();

 private:
  [[nodiscard]] std::vector<std::shared_ptr<LedgerFile>> all_files();

  std::mutex mutex_;
  std::map<std::string, std::shared_ptr<LedgerFile>> files_;  // by normalized path
};

}  // namespace chasqui::storage
