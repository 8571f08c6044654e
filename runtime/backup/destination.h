// A directory or an S3 bucket as a store of small, whole objects. Thread-safe; every call may block.
//
// `required` names an object that the right destination always has, or is empty. Without that object, the destination
// is away, like a bare mount point. A call then returns Unavailable instead of reporting that something is missing.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "runtime/media/s3/s3_patience.h"

namespace chasqui::backup {

struct Location {
  std::string url;  // a directory, or https://HOST/BUCKET[/FOLDER]
  std::string key_file;
  std::string s3_keys;
  std::string s3_ca;
  std::string s3_region = "us-east-1";
  std::string s3_proxy = "environment";
  S3Patience patience = {.is_bulk = true};

  [[nodiscard]] bool is_s3() const { return url.find("://") != std::string::npos; }
};

class Destination {
 public:
  // Does not contact the destination.
  static absl::StatusOr<std::shared_ptr<Destination>> open(const Location& location);
  virtual ~Destination() = default;

  // Atomic and durable.
  virtual absl::Status put(const std::string& name, const std::string& bytes, const std::string& required) = 0;
  virtual absl::StatusOr<std::string> get(const std::string& name,
                                          const std::string& required) = 0;  // NotFound if it is missing
  // Likewise. DataLoss if the object ends earlier.
  virtual absl::StatusOr<std::string> get_range(const std::string& name, std::uint64_t offset, std::uint64_t bytes,
                                                const std::string& required) = 0;
  // The sorted names in `folder` and its subfolders, relative to it. `folder` ends with '/'.
  virtual absl::StatusOr<std::vector<std::string>> list(const std::string& folder, const std::string& required) = 0;
  virtual absl::Status remove(const std::string& name, const std::string& required) = 0;
  virtual void cancel() {}  // makes calls that wait for the network return

 protected:
  // DataLoss if no object of a backup can have this range.
  [[nodiscard]] static absl::Status check_range(const std::string& name, std::uint64_t offset, std::uint64_t bytes);
};

// Keeps a copy of each snapshot chunk and archive object that is read from `remote` in `directory`. A restore then
// downloads an object once for all shards, and an interrupted one does not download it again.
[[nodiscard]] std::shared_ptr<Destination> with_local_copies(std::shared_ptr<Destination> remote,
                                                             const std::string& directory);

}  // namespace chasqui::backup
