// Loads shards and files from a backup. Thread-safe for different shards.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "core/restore/recovery.h"
#include "runtime/restore/new_store.h"
#include "storage/partial_blob.h"

namespace chasqui::restore {

struct RestorePoint {
  std::int64_t time_ms = INT64_MAX;
  std::uint64_t backup = 0;  // if not 0: this snapshot, without the archive
};

class Source {
 public:
  static absl::StatusOr<Source> open(Job& job, const backup::Repository& history);

  [[nodiscard]] ShardCount shards() const { return backups_.back().shards; }
  // The newest snapshot of the shard at `point` with an ID below `below`. It may belong to an incomplete backup.
  [[nodiscard]] absl::StatusOr<std::uint64_t> find_snapshot(ShardId shard, const RestorePoint& point,
                                                            std::uint64_t below = UINT64_MAX) const;
  // Where load() and replay() lead without a restore point.
  [[nodiscard]] absl::StatusOr<LogPosition> reach(ShardId shard) const;

  [[nodiscard]] absl::Status load(NewStore& store, ShardId shard, const RestorePoint& point) const;
  // Applies archived entries up to the time or the first gap.
  [[nodiscard]] absl::Status replay(NewStore& store, ShardId shard, std::int64_t until_ms) const;
  // If the backup knows more than `restored` has, fills the shard of `latest` with it, for Plan::latest.
  [[nodiscard]] absl::Status load_latest(NewStore& latest, NewStore& restored, ShardId shard) const;

  // Adds the file to a data directory, unless it is there. NotFound, after a warning, if the backup lacks it.
  [[nodiscard]] absl::Status copy_file(const backup::FileRef& file, const std::string& data_dir) const;

 private:
  Source(Job& job, backup::Repository history) : job_(&job), history_(std::move(history)) {}
  // OK, after a warning, if `status` is damage that the operator accepts.
  [[nodiscard]] absl::Status tolerate(const absl::Status& status) const;

  Job* job_;
  backup::Repository history_;
  std::vector<backup::Backup> backups_;
  std::map<std::uint64_t, std::set<ShardId>> missing_;  // of the incomplete backups
  backup::Heads heads_;
};

// Stores what `fill` writes as an attachment of a data directory. DataLoss if its hash is wrong.
[[nodiscard]] absl::Status import_file(const backup::FileRef& file, const std::string& data_dir,
                                       const std::function<absl::Status(storage::PartialBlob&)>& fill);

// The epoch after `highest` and after all that `root` knows of. It is recorded there if `root` is writable.
[[nodiscard]] absl::StatusOr<HistoryEpoch> claim_epoch(const backup::Repository* root, HistoryEpoch highest);

}  // namespace chasqui::restore
