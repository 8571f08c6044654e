// The folder `recovering` of a data directory, and the last step of `cluster recover`, which replaces the stores with
// the prepared ones and keeps the old ones.
//
//   recovering/RUN/           the checkpoints of one run, with the files CLUSTER and IDENTITY
//   recovering/RUN/PREPARED   they are complete; they stay until the end, because any such run may yet be published
//   recovering/SWAP           the published result; from now on, repeating the command only finishes the swap
//
// From the first PREPARED until the end of the swap, the file INCOMPLETE keeps the server from starting.
#pragma once

#include <optional>
#include <string>

#include "proto/restore.pb.h"
#include "runtime/commands/job.h"

namespace chasqui::restore {

// In the folder `recovering`, the exchange of survivors that are all on this machine.
inline constexpr char local_exchange_name[] = "exchange";

[[nodiscard]] std::string recovery_work_dir(const std::string& data_dir);
[[nodiscard]] std::string run_directory(const std::string& data_dir, std::uint64_t run);

// Fails if another command is rebuilding the directory, or if a swap is in progress.
[[nodiscard]] absl::Status check_can_recover(const std::string& data_dir);
[[nodiscard]] bool is_locked_for_recovery(const std::string& data_dir);

void remove_unprepared_runs(const std::string& data_dir);
[[nodiscard]] absl::Status mark_prepared(const Job& job, const std::string& data_dir, std::uint64_t run);
[[nodiscard]] bool is_prepared(const std::string& data_dir, std::uint64_t run);

// The result of the swap that is in progress in the job's data directories, if there is one.
[[nodiscard]] absl::StatusOr<std::optional<exchange::Summary>> find_swap(const Job& job);
// Call these two in this order, once `result` is published and the old stores are closed.
[[nodiscard]] absl::Status swap_stores(Job& job, const exchange::Summary& result);
[[nodiscard]] absl::Status end_swap(const Job& job);

}  // namespace chasqui::restore
