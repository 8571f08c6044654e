// A blob that is still coming: bytes at the end of a file, and what they hash to so far.
//
// A file that an earlier run has begun is read once when it is opened, so that it goes on where it stood. One thread at
// a time.
#pragma once

#include <sodium.h>

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "storage/blob_sums.h"
#include "storage/durable_file.h"

namespace chasqui::storage {

// The hash and the checksums of a blob's bytes so far.
struct BlobDigest {
  BlobDigest();
  void add(std::string_view bytes);
  [[nodiscard]] std::string hash() const;  // BLAKE2b-256
  [[nodiscard]] BlobSums sums() const;

  std::uint64_t size_bytes = 0;
  crypto_generichash_state state{};
  std::vector<std::uint32_t> whole_sums;  // of whole blocks
  std::uint32_t last_sum = 0;             // of the block that is not whole yet
};

class PartialBlob {
 public:
  // Made if it is not there.
  static absl::StatusOr<std::unique_ptr<PartialBlob>> open(std::string path);

  [[nodiscard]] const std::string& path() const { return path_; }
  [[nodiscard]] std::uint64_t size_bytes() const { return at_.size_bytes; }
  // After an error nothing of these bytes counts, and it can be tried again.
  absl::Status append(std::string_view bytes);

  using Place = BlobDigest;  // where it stands, to go back to
  [[nodiscard]] const Place& place() const { return at_; }
  absl::Status back_to(const Place& place);

  [[nodiscard]] std::string hash() const { return at_.hash(); }
  [[nodiscard]] BlobSums sums() const { return at_.sums(); }
  absl::Status sync();

 private:
  PartialBlob(std::string path, Fd file);
  absl::Status read_what_is_there();

  std::string path_;
  Fd file_;
  Place at_;
};

}  // namespace chasqui::storage
