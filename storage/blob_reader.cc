#include "storage/blob_reader.h"

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <memory>
#include <string_view>

#include "absl/strings/str_cat.h"

namespace chasqui::storage {

absl::StatusOr<std::string> BlobReader::read(std::uint64_t offset, std::uint64_t bytes) const {
  std::string into;
  if (absl::Status read = this->read(offset, bytes, into); !read.ok()) return read;
  return into;
}

absl::Status BlobReader::read(std::uint64_t offset, std::uint64_t bytes, std::string& into) const {
  if (offset >= size_bytes()) {
    into.clear();
    return absl::OkStatus();
  }
  const std::uint64_t end = std::min(size_bytes(), offset + bytes);
  const std::uint64_t first = offset / sum_block_bytes;
  const std::uint64_t begin = first * sum_block_bytes;
  into.resize(std::min(size_bytes(), (end + sum_block_bytes - 1) / sum_block_bytes * sum_block_bytes) - begin);
  for (std::uint64_t block = first; block * sum_block_bytes < end; ++block) {
    const absl::Status read = read_block(block, into.data() + (block - first) * sum_block_bytes);
    if (!read.ok()) return read;
  }
  if (offset != begin) into.erase(0, offset - begin);
  into.resize(end - offset);
  return absl::OkStatus();
}

absl::Status BlobReader::check(std::uint64_t offset, std::uint64_t bytes) const {
  const std::uint64_t end = std::min(size_bytes(), offset + bytes);
  const std::unique_ptr<char[]> into(new char[sum_block_bytes]);
  for (std::uint64_t block = offset / sum_block_bytes; block * sum_block_bytes < end; ++block) {
    if (absl::Status read = read_block(block, into.get()); !read.ok()) return read;
  }
  return absl::OkStatus();
}

// Summed at once, while it is in the processor's cache.
absl::Status BlobReader::read_block(std::uint64_t block, char* into) const {
  const std::uint64_t begin = block * sum_block_bytes;
  const std::size_t size = std::min<std::uint64_t>(sum_block_bytes, size_bytes() - begin);
  if (absl::Status read = fetch_ ? fetch_(begin, size, into) : read_file(begin, size, into); !read.ok()) return read;
  if (sums_.fit(begin, std::string_view(into, size))) return absl::OkStatus();
  return absl::DataLossError(absl::StrCat(path_, " is damaged at byte ", begin));
}

absl::Status BlobReader::read_file(std::uint64_t offset, std::size_t bytes, char* into) const {
  for (std::size_t have = 0; have < bytes;) {
    const ssize_t got = ::pread(file_.get(), into + have, bytes - have, static_cast<off_t>(offset + have));
    if (got < 0 && errno == EINTR) continue;
    if (got <= 0) return absl::DataLossError(absl::StrCat("cannot read ", path_));
    have += static_cast<std::size_t>(got);
  }
  return absl::OkStatus();
}

}  // namespace chasqui::storage
