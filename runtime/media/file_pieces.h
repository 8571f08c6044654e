// Pieces of files on their way to sockets: whoever fetches the same piece at the same time shares it. So a picture that
// a thousand people fetch at once is read once, and in memory once. Thread-safe.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "storage/blob_files.h"

namespace chasqui {

class FilePieces {
 public:
  using Piece = std::shared_ptr<const std::string>;

  FilePieces();
  // As BlobReader::read(), of the file with that hash.
  [[nodiscard]] absl::StatusOr<Piece> read(const std::string& hash, const storage::BlobReader& file,
                                           std::uint64_t offset, std::uint64_t bytes) const;
  // As BlobReader::check(), for who sends them from the file. What was checked within the last seconds is not summed
  // again: it is in the page cache, unless somebody has changed the file, which its time tells.
  [[nodiscard]] absl::Status check(const std::string& hash, const storage::BlobReader& file, std::uint64_t offset,
                                   std::uint64_t bytes) const;

 private:
  struct Shared;
  std::shared_ptr<Shared> shared_;  // which pieces outlive this object by
};

}  // namespace chasqui
