// Turns shards that were captured at different moments into the consistent start of a new history epoch
// (docs/internals/backup.md). Memory use depends only on the number of suspended and deleted accounts.
#pragma once

#include <cstdint>
#include <optional>

#include "core/base/now.h"
#include "core/restore/state.h"
#include "proto/log.pb.h"
#include "proto/records.pb.h"

namespace chasqui::restore {

struct Reapplied {
  std::uint64_t devices = 0;  // revoked
  std::uint64_t passwords = 0;
  std::uint64_t blocks = 0;
  std::uint64_t group_changes = 0;
  std::uint64_t deletions = 0;
};

struct Plan {
  HistoryEpoch epoch;
  // The last known state, if it is later than the restored one. Access that it has taken away stays away.
  const State* latest = nullptr;
  bool skips_deletions = false;
  // The keys of references to files that no longer exist anywhere. A new replica would wait for them forever.
  std::vector<std::string> lost_files = {};
  records::Audit audit_entry = {};    // describes this restore; without an action, none is written
  bool keeps_direct_objects = false;  // otherwise the owner has copied these files to the replicas
  std::uint64_t highest_index = 0;    // that any shard has applied; needed only if several processes have shards
};

[[nodiscard]] records::Audit restore_entry(const char* action, WallTime now, std::string detail);

// For a state that has all shards. Otherwise, see reconciliation.h.
[[nodiscard]] Reapplied begin_new_history(const State& state, const Plan& plan);

// Above `highest_known`, and above the epochs of earlier restores that left no trace, because it follows the clock.
[[nodiscard]] HistoryEpoch next_epoch(HistoryEpoch highest_known, WallTime now);

// Entries behind a gap in the archive cannot be replayed. This applies those of their commands that take access away to
// `latest`, as far as it authorizes them.
void apply_restrictions(const State& latest, ShardId shard, const log::Entry& entry);

}  // namespace chasqui::restore
