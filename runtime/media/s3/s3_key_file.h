// Supplies the object store's credentials from a file that the operator may replace while the server runs.
#pragma once

#include <mutex>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "runtime/media/s3/s3_signature.h"

namespace chasqui {

// Returns INVALID_ARGUMENT if the file is unreadable or malformed.
[[nodiscard]] absl::StatusOr<S3Keys> read_s3_keys(const std::string& path);

class S3KeyFile {
 public:
  // `keys` is the result of read_s3_keys(path) at startup.
  S3KeyFile(std::string path, S3Keys keys) : path_(std::move(path)), keys_(std::move(keys)) {}

  // Rereads the file, so that renames, symlink swaps and writes that preserve the modification time all take effect.
  // While the file is unreadable or malformed, returns the last valid credentials and warns once. Thread-safe.
  [[nodiscard]] S3Keys current();

 private:
  const std::string path_;
  std::mutex mutex_;
  S3Keys keys_;
  bool has_warned_ = false;
};

}  // namespace chasqui
