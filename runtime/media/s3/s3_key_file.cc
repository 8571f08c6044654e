#include "runtime/media/s3/s3_key_file.h"

#include <cstddef>
#include <fstream>
#include <ios>

#include "absl/strings/str_cat.h"
#include "core/base/text.h"
#include "runtime/base/logging.h"
#include "runtime/media/s3/s3_keys.h"

namespace chasqui {

absl::StatusOr<S3Keys> read_s3_keys(const std::string& path) {
  std::ifstream file(path, std::ios::binary);
  std::string bytes(s3_key_file_bytes_max + 1, '\0');  // The extra byte reveals an oversized file.
  file.read(bytes.data(), static_cast<std::streamsize>(bytes.size()));
  if (file.bad() || !file.is_open() || file.gcount() == 0) {
    return absl::InvalidArgumentError(absl::StrCat(
        "cannot read media.object_store_keys, ", path,
        ": it must be a file with two lines (three with a session token) that the server's user can read"));
  }
  bytes.resize(static_cast<std::size_t>(file.gcount()));
  return parse_s3_keys(bytes, path);
}

S3Keys S3KeyFile::current() {
  const std::lock_guard lock(mutex_);
  const absl::StatusOr<S3Keys> keys = read_s3_keys(path_);
  if (!keys.ok() && !has_warned_) {
    logging::log(logging::Level::Warn, "cannot reload media.object_store_keys: the previous credentials stay in use",
                 {{"reason", std_view(keys.status().message())}});
  }
  has_warned_ = !keys.ok();
  if (keys.ok() && *keys != keys_) {
    keys_ = *keys;
    logging::log(logging::Level::Info, "reloaded media.object_store_keys");
  }
  return keys_;
}

}  // namespace chasqui
