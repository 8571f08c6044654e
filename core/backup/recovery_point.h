// The one definition of "restorable" (docs/internals/backup.md). The commands, the status, the metrics and the restore
// itself all use these functions.
//
// A shard can be restored to a time if a restore to that time contains every entry that was acknowledged before it.
// The recovery point is the latest whole second at which that holds for all shards together.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/backup/inventory.h"
#include "core/base/now.h"

namespace chasqui::backup {

// A node or a shard is late after this many archive intervals without progress.
constexpr std::int64_t intervals_until_late = 4;

// Something that keeps the recovery point from advancing, or that a restore would stumble over.
struct Holdback {
  enum class Reason : std::uint8_t {
    NoSnapshot,            // shard
    Gap,                   // shard, entries
    MissingObject,         // shard, detail: the object
    DamagedObject,         // shard, detail: the object
    NotArchived,           // shard, time_ms: up to when it is archived, or 0; entries: those that wait for attachments
    AbsentNode,            // node, time_ms: of its last round, or 0
    Destination,           // detail: why the last round has failed. Only a server reports it.
    UnreadableAttachment,  // node, detail: the error of its object store or disk
  } reason{};
  ShardId shard = {};
  std::uint64_t node = 0;
  IndexRange entries = {};
  std::int64_t time_ms = 0;
  std::string detail = {};

  // Whether a new snapshot removes it.
  [[nodiscard]] bool needs_snapshot() const { return reason <= Reason::DamagedObject; }
};

struct RecoveryPoint {
  std::optional<std::int64_t> time_ms;  // nullopt: nothing can be restored
  std::vector<Holdback> holdbacks;      // at most two for each shard, and one for each node
};

// `now` only breaks ties against times that a wrong clock has put into the future.
[[nodiscard]] RecoveryPoint recovery_point(const Inventory& inventory, WallTime now);

// The time up to which `snapshot` and the entries behind it are complete.
[[nodiscard]] std::int64_t complete_until(const ShardInventory& shard, const ShardSnapshot& snapshot, WallTime now);
// The same, if the entries are replayed only up to `reach`.
[[nodiscard]] std::int64_t complete_until(const ShardInventory& shard, const ShardSnapshot& snapshot,
                                          std::uint64_t reach, WallTime now);

// The snapshot from which to restore the shard to `time_ms`, among the backups below `below`; nullptr if there is none.
// It is later than `time_ms` only if its backup had started by then, and no earlier snapshot reaches that time. It is
// faulty only if no intact one reaches that time, so that the restore reports the fault.
[[nodiscard]] const ShardSnapshot* choose_snapshot(const ShardInventory& shard, std::int64_t time_ms,
                                                   std::uint64_t below, WallTime now);

// The last entry that a restore from `snapshot` to `time_ms` may apply. Early extents are used only beyond the time up
// to which the shard is complete, so that a restore to a recovery point never lacks an attachment.
[[nodiscard]] RaftIndex replay_limit(const ShardInventory& shard, const ShardSnapshot& snapshot, std::int64_t time_ms,
                                     WallTime now);

// Finds the last entry that a restore to a time applies. Log time can decrease after a wrong clock, so the first entry
// that is dated too late does not end the restore. Pass it all entries that can be replayed, in order.
class RestoreCut {
 public:
  RestoreCut(const ShardInventory& shard, std::int64_t time_ms);

  void add(RaftIndex index, const format::Segment::Entry& entry);
  [[nodiscard]] RaftIndex last() const { return last_; }

 private:
  const std::int64_t time_ms_;
  RaftIndex last_;
  RaftIndex previous_;
};

}  // namespace chasqui::backup
