// The last step of `cluster recover`: replaces each survivor's stores with the rebuilt ones, and keeps the old ones.
//
// No server starts on a directory during the swap. If the swap is interrupted, repeating the command finishes it.
#pragma once

#include <string>

#include "core/base/ids.h"
#include "runtime/commands/job.h"

namespace chasqui::restore {

// Where a recovery builds the new contents of a data directory.
[[nodiscard]] std::string recovery_work_dir(const std::string& data_dir);

// Call it once the work directories of all of the job's data directories are complete, while the locks of the old
// stores still keep the servers from starting.
[[nodiscard]] absl::Status begin_swap(const Job& job, HistoryEpoch old_epoch);
// Call it once those stores are closed.
[[nodiscard]] absl::Status finish_swap(Job& job);

// Finishes an interrupted swap in the job's data directories. Returns false if there is none.
[[nodiscard]] absl::StatusOr<bool> resume_swap(Job& job);

}  // namespace chasqui::restore
