// The backups of one history. A backup is started, then complete once every shard has its manifest, then verified. Each
// step is one idempotent write, so the nodes of a cluster need no other coordination.
#pragma once

#include <cstdint>
#include <set>
#include <vector>

#include "core/base/now.h"
#include "runtime/backup/reader.h"

namespace chasqui::backup {

// Its ID is 0 if there is none.
[[nodiscard]] absl::StatusOr<Backup> newest_backup(const Repository& history);
[[nodiscard]] absl::StatusOr<Backup> start_backup(const Repository& history, std::uint64_t id, const wire::Cells& cells,
                                                  WallTime now);
[[nodiscard]] absl::StatusOr<std::set<ShardId>> missing_shards(const Repository& history, const Backup& backup);
// Does nothing while a shard is missing.
[[nodiscard]] absl::Status try_to_complete(const Repository& history, Backup& backup);
[[nodiscard]] absl::Status set_verified(const Repository& history, const Backup& backup, bool is_verified);

// Removes the backups below `oldest`, which must be verified, and the entries and files that only they need. Returns
// the number of objects. It can run during a backup, and can be interrupted and repeated.
[[nodiscard]] absl::StatusOr<std::uint64_t> prune(const Repository& history, std::uint64_t oldest, bool is_dry_run);

}  // namespace chasqui::backup
