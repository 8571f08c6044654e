// Reads objects for the core's Verifier (core/backup/verifier.h), and runs it for the commands.
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "core/backup/operations.h"
#include "runtime/backup/reader.h"

namespace chasqui::backup {

[[nodiscard]] Result read_objects(const Repository& history, const ReadObjects& batch, std::size_t threads,
                                  const Progress& progress);

// The inventory from which the commands compute the recovery point. It reaches back as far as that takes, and a missing
// attachment is a fault of each snapshot and extent that needs it.
[[nodiscard]] absl::StatusOr<Inventory> survey_restorable(const Repository& history);

struct VerifyOptions {
  std::uint64_t backup = 0;
  bool reads_rows = true;
  bool reads_files = true;  // otherwise only their presence is checked
  std::size_t threads = 1;
  Progress progress;
};

struct Verification {
  absl::Status damage;  // the first that would stop a restore of the backup and the archive behind it
  std::vector<absl::Status> other_damage;            // for which the destination has a substitute
  std::vector<std::pair<ShardId, IndexRange>> gaps;  // that the server has recorded
  std::vector<std::string> lost_files;               // the hashes of those that the server did not have
  absl::Status recorded;                             // whether the findings could be stored
};

// Checks a complete backup and the archive behind it, and stores the findings in the history. Whatever an earlier
// verification has found is read again. An error means that the check could not be finished.
[[nodiscard]] absl::StatusOr<Verification> verify_backup(const Repository& history, const VerifyOptions& options);

}  // namespace chasqui::backup
