// Reads or rewrites the object of one attachment. Each function waits for the network.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "runtime/media/file_rows.h"
#include "runtime/media/file_store.h"

namespace chasqui {

// The file's checksums are in NAME.sums after a direct upload, and otherwise follow its bytes.
struct StoredObject {
  FileRow row;
  std::string name;

  [[nodiscard]] bool is_direct() const { return !row.direct_id.empty(); }
  [[nodiscard]] std::map<std::string, std::uint64_t> sizes_by_name() const;
};

using PayForBytes = std::function<bool(std::uint64_t bytes)>;  // It may sleep, and returns false to cancel.
using FileSink = std::function<absl::Status(std::string_view bytes)>;

// Lists `prefix`, and removes each name that exists with its size from `expected`.
[[nodiscard]] absl::Status subtract_listing(ObjectStore& store, const std::string& prefix,
                                            std::map<std::string, std::uint64_t>& expected);

// Reads the whole object. DataLoss: it was missing or wrong twice, and the bucket could be listed after each read. Any
// other error says nothing about the object.
[[nodiscard]] absl::Status inspect_object(ObjectStore& store, const StoredObject& object, const PayForBytes& pay);

// Writes the object from the bytes that `read` supplies, but only if they have the row's hash. They pass through one
// temporary file, so only one thread may call this at a time.
[[nodiscard]] absl::Status rewrite_object(const FileStore& files, const StoredObject& object,
                                          const std::function<absl::Status(const FileSink&)>& read);

}  // namespace chasqui
