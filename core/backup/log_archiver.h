// Decides which entries this process archives in a round, and copies them from its logs.
//
// A confirmed leader continues its shard's archive. Every replica fills the holes that its log can fill, and a follower
// takes over when entries are overdue, for example because the leader has no backup destination. All decisions compare
// the logs with the destination, so the nodes need no other coordination, and overlapping work is harmless.
//
// A shard's archive waits at an entry whose attachment is not stored yet. That entry and the later ones are meanwhile
// stored as early extents, from which a restore takes the text.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "core/backup/archive_writer.h"
#include "core/backup/log_retention.h"

namespace chasqui::backup {

class LogArchiver {
 public:
  LogArchiver(const Settings& settings, Lane& lane, ArchiveWriter& writer, const LogRetention& retention)
      : settings_(settings), lane_(lane), writer_(writer), retention_(retention) {}

  // `replicas` must have been confirmed after the survey that `inventory` comes from. FailedPrecondition, from then on,
  // if the archive contradicts a log.
  Job archive(const Inventory& inventory, const std::vector<ReplicaPosition>& replicas,
              const std::set<ShardId>& urgent);
  // Only looks for a contradiction. With `repeats`, it also reads the shards that it has compared before.
  Job compare(const Inventory& inventory, const std::vector<ReplicaPosition>& replicas, bool repeats);
  [[nodiscard]] std::optional<ShardId> contradicted_shard() const { return contradicted_; }
  // Whether compare() has found that the replica has all that `inventory` has of its shard.
  [[nodiscard]] bool continues(const Inventory& inventory, const ReplicaPosition& replica) const;

  // Why a snapshot cannot read an attachment, or empty. The next head reports it.
  void set_snapshot_file_error(std::string error) { snapshot_file_error_ = std::move(error); }
  [[nodiscard]] std::uint64_t gaps() const { return gaps_; }  // that this run has recorded
  void check_invariants() const;

 private:
  struct Work {
    ReplicaPosition replica;
    std::deque<IndexRange> ranges;
    std::uint64_t tail = 0;               // of the archive, including the slices that are stored in this round
    std::deque<IndexRange> waiting = {};  // the entries from the first one whose attachment is not stored
  };

  Job check_continuity(const ShardInventory& shard, ReplicaPosition replica);
  [[nodiscard]] Work plan(const ShardInventory& shard, const ReplicaPosition& replica, bool is_urgent) const;
  Job read_slice(Work& work, std::vector<Slice>& slices);
  Job store(std::map<ShardId, Work>& works, std::vector<Slice>& slices);
  Job store_early(const Inventory& inventory, std::map<ShardId, Work>& works);
  Job put_files(const std::map<ShardId, Work>& works, const std::vector<Slice>& slices, std::set<FileRef>& unstored);
  [[nodiscard]] std::int64_t time_of(const Slice& slice, const ReplicaPosition& replica) const;

  const Settings& settings_;
  Lane& lane_;
  ArchiveWriter& writer_;
  const LogRetention& retention_;
  std::set<ShardId> continued_;  // their logs have been compared with the archive
  std::optional<ShardId> contradicted_;
  std::map<FileRef, MonoTime> absent_since_;  // files that this node lacked in the last round
  std::map<FileRef, MonoTime> absent_now_;
  // The files whose last finished upload could not read them, after the last round and in this one.
  std::set<FileRef> unreadable_;
  std::set<FileRef> unreadable_now_;
  std::string file_error_;  // of one of them
  std::string snapshot_file_error_;
  std::uint64_t gaps_ = 0;
};

}  // namespace chasqui::backup
