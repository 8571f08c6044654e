// A directory or an S3 bucket as a store of small, whole objects. Thread-safe; every call may block.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"

namespace chasqui::backup {

struct Location {
  std::string url;  // a directory, or https://HOST/BUCKET[/FOLDER]
  std::string key_file;
  std::string s3_keys;
  std::string s3_ca;
  std::string s3_region = "us-east-1";

  [[nodiscard]] bool is_s3() const { return url.find("://") != std::string::npos; }
};

class Destination {
 public:
  // Does not contact the destination.
  static absl::StatusOr<std::shared_ptr<Destination>> open(const Location& location);
  virtual ~Destination() = default;

  virtual absl::Status put(const std::string& name, const std::string& bytes) = 0;  // atomic and durable
  virtual absl::StatusOr<std::string> get(const std::string& name) = 0;             // NotFound if it is missing
  // The sorted names in `folder`, which ends with '/' and has no subfolders.
  virtual absl::StatusOr<std::vector<std::string>> list(const std::string& folder) = 0;
  virtual absl::Status remove(const std::string& name) = 0;
  virtual void cancel() {}  // makes calls that wait for the network return
};

}  // namespace chasqui::backup
