// A server's backup settings, and the file BACKUP, in which its data directory records the history that the destination
// holds (core/backup/history_guard.h).
#pragma once

#include <optional>
#include <string>

#include "core/backup/ownership.h"
#include "runtime/backup/repository.h"
#include "runtime/config/config.h"

namespace chasqui::backup {

[[nodiscard]] Location location_of(const Config& config);
// The same for all spellings of a destination that differ in trailing slashes, or in being relative.
[[nodiscard]] std::string canonical_destination(const Location& location);

[[nodiscard]] absl::Status write_binding(const std::string& data_dir, const format::Binding& binding);
// The destination with which the server has last run, or "".
[[nodiscard]] absl::StatusOr<std::string> last_destination(const std::string& data_dir);
// The record that applies to `config`. It is not written.
[[nodiscard]] absl::StatusOr<format::Binding> current_binding(const Config& config);
// The same, and durable. Call it before the stores can change their format.
[[nodiscard]] absl::StatusOr<format::Binding> update_binding(const Config& config);

// Returns a warning if the destination is inside the data directory, and otherwise "".
[[nodiscard]] std::string place_warning(const Location& location, const std::string& data_dir);

// Records in the file STARTED_EMPTY that a standalone server has begun beside the backups of another.
[[nodiscard]] absl::Status record_empty_start(const std::string& data_dir);
// Returns a warning while that file exists, and otherwise "".
[[nodiscard]] std::string empty_start_warning(const std::string& data_dir);

// Whose `history` is, for core/backup/ownership.h. It does not set `was_owned`.
[[nodiscard]] absl::StatusOr<identity::Storage> read_owner(const Repository& history);

// For --check-config: the destination is reachable and writable, the key fits, and the expected history is there and is
// this cluster's.
[[nodiscard]] absl::Status check_destination(const Config& config);

}  // namespace chasqui::backup
