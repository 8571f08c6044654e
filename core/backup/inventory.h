// What one history of a destination holds: its backups, and each shard's snapshots and archived entries.
//
// A Survey builds it from the destination alone. Every statement about what can be restored is derived from it
// (recovery_point.h). All of its numbers come from stored objects, so none of them is trusted to be plausible.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/backup/names.h"
#include "core/store.h"
#include "core/wire/cells.h"
#include "proto/backup.pb.h"

namespace chasqui::backup {

// Whether a stored time is small enough to calculate with. The bound is in the year 36,000.
[[nodiscard]] constexpr bool is_time(std::int64_t time_ms) {
  return time_ms >= 0 && time_ms < std::int64_t{1} << 50;
}

// One reference to an attachment. Each has its own copy, so pruning never races with a new reference to the same bytes.
struct FileRef {
  ShardId shard;
  std::uint64_t stored_index = 0;
  std::string hash;
  std::uint64_t size_bytes = 0;
  std::string direct_id = {};  // where the server has it, if not on its disks; a backup does not record this
  bool is_moved = false;       // likewise; only a row knows it
  friend auto operator<=>(const FileRef&, const FileRef&) = default;

  [[nodiscard]] static std::optional<FileRef> of(const Row& row);
};

constexpr std::uint64_t file_part_bytes = 4 << 20;
// The number of objects that hold a file.
[[nodiscard]] inline std::uint64_t parts_of(const FileRef& file) {
  return file.size_bytes / file_part_bytes + (file.size_bytes % file_part_bytes == 0 ? 0 : 1);
}
// Returns the name of a file's objects without their suffix. It is a pure function that depends on the backup's key.
using FileNamer = std::function<std::string(const FileRef&)>;

// The files that an entry stores.
[[nodiscard]] std::vector<FileRef> files_of_entry(ShardId shard, RaftIndex index, const format::Segment::Entry& entry);

struct Backup {
  std::uint64_t id = 0;  // counts up, so the order of backups does not depend on a clock
  std::int64_t started_ms = 0;
  bool is_complete = false;
  bool is_verified = false;
  wire::Cells cells;             // whose shards it has
  std::uint64_t size_bytes = 0;  // if it is complete

  [[nodiscard]] format::Marker marker() const;
  // Takes the fields of a marker. Returns false if they are not plausible.
  [[nodiscard]] bool read(const format::Marker& marker);
};

// An object that a snapshot or a range of entries needs, and that cannot be read.
struct Fault {
  std::string path;
  bool is_missing = false;  // otherwise it is damaged
};

// Every entry that was acknowledged before `time_ms` has an index of at most `index`. A time of 0 claims nothing.
struct Watermark {
  std::uint64_t index = 0;
  std::int64_t time_ms = 0;
};

struct ShardSnapshot {
  std::uint64_t backup = 0;
  std::int64_t started_ms = 0;   // of its backup
  std::int64_t log_time_ms = 0;  // of its last entry
  Watermark watermark;           // its index is that of the last entry
  std::optional<Fault> fault;
  // The shard's cell is newer than the backup, so nothing is stored, and the archive must begin with entry 1.
  bool is_empty = false;
};

// Consecutive archived entries of one shard. Extents of different nodes can overlap.
struct Extent {
  std::uint64_t first = 0;
  std::uint64_t last = 0;
  Watermark watermark;  // its index is at most `last`
  bool is_gap = false;  // the entries were dropped before they could be archived
  // The entries were stored without waiting for their attachments, so they do not count for the recovery point.
  bool is_early = false;
  std::optional<Fault> fault;

  // Where the entries from `stored_first` on are. That is above `first` only after merge_extents().
  std::uint64_t stored_first = 0;
  std::string path;
  std::uint64_t offset = 0;
  std::uint64_t size_bytes = 0;  // 0: the whole object, which is a segment of Layout::Segments
  std::vector<FileRef> files;    // known only for a bundle in an exhaustive survey

  [[nodiscard]] bool is_readable() const { return !is_gap && !is_early && !fault; }
};

struct IndexRange {
  std::uint64_t first = 0;
  std::uint64_t last = 0;
  friend bool operator==(const IndexRange&, const IndexRange&) = default;
};

struct ShardInventory {
  std::vector<ShardSnapshot> snapshots;  // oldest first
  std::vector<Extent> extents;           // by first index
  std::vector<Watermark> watermarks;     // from the heads
  // The last entry that was archived or recorded as dropped, even if the surveyed snapshots are newer. 0: none was.
  std::uint64_t archived = 0;
  std::uint64_t file_objects = 0;          // known only to a command or a verification
  bool is_unused = false;                  // no known cell has a shard with this number
  std::vector<Extent> early_extents = {};  // by first index

  // For a restore: copies the intact early extents that continue the archive into `extents`.
  void include_early_extents();
  // Whether only an early extent has this entry, so that the destination may lack its attachments.
  [[nodiscard]] bool is_early(std::uint64_t index) const;
  [[nodiscard]] std::uint64_t early_end() const;  // the highest index of the early extents, or 0
  [[nodiscard]] const ShardSnapshot* newest_intact_snapshot() const;
  // The highest index that a snapshot, an extent or a watermark names.
  [[nodiscard]] std::uint64_t end() const;
  // The index behind which the archive continues. A newer snapshot does not move it, because a restore to an earlier
  // time needs the entries in between.
  [[nodiscard]] std::uint64_t tail() const { return archived != 0 ? archived : end(); }
  // The last index up to which readable extents continue `index` without a gap.
  [[nodiscard]] std::uint64_t reach(std::uint64_t index) const;
  // The index behind which the archive must be continuous: that of the newest intact snapshot. Until there is one, it
  // is where the archive's last run of entries begins.
  [[nodiscard]] std::uint64_t base() const;
  // The ranges above base() and up to `last` that no readable extent covers, in order.
  [[nodiscard]] std::vector<IndexRange> missing_up_to(std::uint64_t last) const { return missing_in(base(), last); }
  [[nodiscard]] std::vector<IndexRange> missing_in(std::uint64_t after, std::uint64_t last) const;
  // The highest index that the archive itself names.
  [[nodiscard]] std::uint64_t archive_end() const;
  // Why a range is missing: the fault of an extent in it, or a missing object that nothing describes. nullopt if the
  // server has recorded the gap, or the archive begins behind a later snapshot.
  [[nodiscard]] std::optional<Fault> cause_of(ShardId shard, IndexRange hole) const;
};

// The newest head of a node.
struct WriterState {
  std::int64_t time_ms = 0;  // by its clock
  std::int64_t interval_ms = 0;
  std::map<ShardId, Watermark> watermarks;
  std::map<std::uint64_t, std::int64_t> members_since_ms = {};  // since when it has expected each node to take part
  std::string file_error = {};                                  // why it cannot read attachments
};

struct Inventory {
  Layout layout = Layout::Segments;
  std::vector<Backup> backups;         // all of them, oldest first
  std::vector<ShardInventory> shards;  // by number, as far back as the survey was asked to look
  wire::Cells cells;                   // of all markers and heads
  std::set<ShardId> unlisted_shards;   // the archive has their entries, but no marker or head lists their cells
  std::map<std::uint64_t, WriterState> writers;
  std::set<std::uint64_t> members;  // the nodes of the cluster, according to the newest head
  format::Damage damage;            // as the last verification recorded it
  std::vector<Fault> faults;        // markers, heads and indexes; no entry is lost with them
  // Only from an exhaustive survey: the archive's objects that none of the surveyed backups needs, in the order in
  // which they may be removed.
  std::vector<std::string> obsolete;

  [[nodiscard]] const Backup* newest_complete() const;
  [[nodiscard]] std::vector<ShardId> shard_ids() const;  // of `shards`, without the unused numbers
};

// Sorts the extents, and joins readable ones that touch. This bounds the memory of a long archive.
void merge_extents(std::vector<Extent>& extents);

// `backups` is sorted by ID. Returns the ID below which all may be removed: that of the newest verified backup that
// starts before the retention period, so every moment of the period stays restorable. 0 if there is none.
[[nodiscard]] std::uint64_t oldest_needed(const std::vector<Backup>& backups, std::int64_t now_ms,
                                          std::int64_t keep_ms);

}  // namespace chasqui::backup
