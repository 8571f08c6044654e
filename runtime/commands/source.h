// Loads shards and files from a backup. Thread-safe for different shards.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "core/restore/coverage.h"
#include "core/restore/recovery.h"
#include "runtime/commands/new_store.h"
#include "storage/partial_blob.h"

namespace chasqui::restore {

struct RestorePoint {
  std::int64_t time_ms = INT64_MAX;
  std::uint64_t backup = 0;  // if not 0: this snapshot, without the archive
};

class Source {
 public:
  static absl::StatusOr<Source> open(Job& job, const backup::Repository& history, const RestorePoint& point);

  [[nodiscard]] const wire::Cells& cells() const { return inventory_.cells; }
  [[nodiscard]] const backup::RecoveryPoint& recovery_point() const { return recovery_point_; }
  [[nodiscard]] Coverage coverage() const;
  // Surveys the backup again. No other call may be running. Fails if a cell has been added meanwhile.
  [[nodiscard]] absl::Status refresh();
  // For a dry run: fails if a restore would need a file that is known to be missing or damaged.
  [[nodiscard]] absl::Status check_known_damage() const;
  // The snapshot of the shard for the restore point, with an ID below `below`. It may belong to an incomplete backup.
  [[nodiscard]] absl::StatusOr<backup::ShardSnapshot> find_snapshot(ShardId shard, const RestorePoint& point,
                                                                    std::uint64_t below = UINT64_MAX) const;
  // Where catch_up() or restore() leads without a restore point. It is 0 if the backup has nothing after `applied`.
  [[nodiscard]] absl::StatusOr<LogPosition> reach(ShardId shard, RaftIndex applied) const;
  // Whether the archive has every entry from `applied` up to the newest snapshot, so that catch_up() suffices.
  [[nodiscard]] bool continues(ShardId shard, RaftIndex applied) const;
  // Applies the archived entries that the shard in `store` lacks, up to the first gap.
  [[nodiscard]] absl::Status catch_up(NewStore& store, ShardId shard) const;
  // Downloads the rows and entries that the restore needs into `directory`, many at a time, and reads them from there.
  [[nodiscard]] absl::Status download_to(const std::string& directory);
  // Instead of that: reads many entries of the archive at a time, without storing them.
  void read_ahead() { history_ = history_.with_read_ahead(); }

  // Loads the shard as of the restore point: a snapshot, and the archived entries up to the time or the first gap.
  // Returns the time up to which the result is complete, which is the restore point's time at most.
  [[nodiscard]] absl::StatusOr<std::int64_t> restore(NewStore& store, ShardId shard) const;
  // If the backup knows more than `restored` has, fills the shard of `latest` with it, for Plan::latest.
  [[nodiscard]] absl::Status load_latest(NewStore& latest, NewStore& restored, ShardId shard) const;

  // Adds the file to a data directory, unless it is there. NotFound, after a warning, if the backup lacks it.
  [[nodiscard]] absl::Status copy_file(const backup::FileRef& file, const std::string& data_dir) const;
  // Likewise, but it reports nothing, and returns DataLoss for any damage.
  [[nodiscard]] absl::Status try_copy_file(const backup::FileRef& file, const std::string& data_dir) const;

 private:
  Source(Job& job, backup::Repository history, const RestorePoint& point)
      : job_(&job), history_(std::move(history)), point_(point) {}

  [[nodiscard]] const backup::ShardInventory& archive(ShardId shard) const {
    return inventory_.shards.at(shard.value());
  }
  // OK, after a warning, if `status` is damage that the operator accepts.
  [[nodiscard]] absl::Status tolerate(const absl::Status& status) const;
  // Likewise. A time up to the recovery point is also restored in spite of the damage that has led to that point.
  [[nodiscard]] absl::Status tolerate(ShardId shard, const absl::Status& status) const;
  [[nodiscard]] absl::StatusOr<backup::ShardSnapshot> load(NewStore& store, ShardId shard,
                                                           const RestorePoint& point) const;
  [[nodiscard]] absl::StatusOr<RaftIndex> find_cut(ShardId shard, RaftIndex after) const;
  // Applies archived entries up to `cut`. Returns false if the archive has ended or had a gap before the entry behind
  // it.
  [[nodiscard]] absl::StatusOr<bool> replay(NewStore& store, ShardId shard, RaftIndex cut,
                                            const std::function<bool(RaftIndex)>& suffices) const;

  Job* job_;
  backup::Repository history_;
  RestorePoint point_;
  backup::Inventory inventory_;
  backup::RecoveryPoint recovery_point_;
  std::set<ShardId> known_damage_;  // the shards for which tolerate() accepts it
};

// Stores what `fill` writes as an attachment of a data directory. DataLoss if its hash is wrong.
[[nodiscard]] absl::Status import_file(const backup::FileRef& file, const std::string& data_dir,
                                       const std::function<absl::Status(storage::PartialBlob&)>& fill);

// The epoch after `highest` and after all that `root` knows of. It is recorded there if `root` is writable.
[[nodiscard]] absl::StatusOr<HistoryEpoch> claim_epoch(const backup::Repository* root, HistoryEpoch highest);

}  // namespace chasqui::restore
