// The file IDENTITY of a data directory: an identity.Record and its checksum. Older versions ignore it.
#pragma once

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "core/identity/identity.h"

namespace chasqui {

// NotFound if there is no such file, and DataLoss if it is damaged.
[[nodiscard]] absl::StatusOr<identity::Record> read_identity(const std::string& data_dir);
[[nodiscard]] absl::Status write_identity(const std::string& data_dir, const identity::Record& record);
// For a data directory that a restore or a recovery has built. Its first store must exist.
[[nodiscard]] absl::Status write_rebuilt_identity(const std::string& data_dir, ProcessId process,
                                                  identity::Record record);

// A number other than 0 that differs for each copy of the directory, and after each boot of the machine.
[[nodiscard]] std::uint64_t seat_of(const std::string& data_dir);

}  // namespace chasqui
