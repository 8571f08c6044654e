// The file RESTORED, in which a parallel restore or recovery keeps its result until a server first opens the data
// directory.
//
// An operator cannot tell whether a killed command had finished. Running it again then repeats that result. This needs
// neither the backup nor the exchange, and leaves the stores untouched.
#pragma once

#include "runtime/commands/job.h"

namespace chasqui::restore {

// Call it before the file INCOMPLETE is removed.
[[nodiscard]] absl::Status record_finished_restore(const Job& job);

// Returns true, after reporting the recorded result, if the same command has already completed the data directory.
[[nodiscard]] bool report_finished_restore(Job& job);

}  // namespace chasqui::restore
