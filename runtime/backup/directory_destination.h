// A directory as a Destination.
//
// A mount can disappear and return at any moment. Each call therefore opens the root once, and does all of its work
// relative to that descriptor, including the check for the required object.
#pragma once

#include "runtime/backup/destination.h"

namespace chasqui::backup {

// With `is_patient`, which suits a command, a call waits a few seconds for a mount to return.
[[nodiscard]] std::shared_ptr<Destination> open_directory(const std::string& root, bool is_patient);

}  // namespace chasqui::backup
