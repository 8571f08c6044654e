// The file IDENTITY of a data directory: an identity.Record and its checksum. Older versions ignore it.
#pragma once

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "core/identity/copies.h"
#include "core/identity/identity.h"

namespace chasqui {

// NotFound if there is no such file, and DataLoss if it is damaged.
[[nodiscard]] absl::StatusOr<identity::Record> read_identity(const std::string& data_dir);
[[nodiscard]] absl::Status write_identity(const std::string& data_dir, const identity::Record& record);
// For a data directory with new stores. Its first store must have its FORMAT.
[[nodiscard]] absl::Status write_rebuilt_identity(const std::string& data_dir, ProcessId process,
                                                  identity::Record record);

struct DirectoryPlace {
  std::string host;  // this machine's name
  std::string path;  // absolute
};
[[nodiscard]] DirectoryPlace directory_place(const std::string& data_dir);

[[nodiscard]] identity::Seat seat_of(const std::string& data_dir);
// Records in the file STOPPED that the process in `seat` renews no more leases.
[[nodiscard]] absl::Status release_seat(const std::string& data_dir, const identity::Seat& seat);

}  // namespace chasqui
