// Continuous backup: each process archives the shards that it leads, and adds their snapshots to the current backup.
//
// Everything is read from the stores on background threads, so a slow or unreachable destination never delays chat. The
// logs keep their entries for a fixed time for it. What is dropped unarchived becomes a gap, and a new snapshot
// follows.
#pragma once

#include <boost/json/object.hpp>
#include <deque>
#include <map>
#include <mutex>
#include <optional>
#include <vector>

#include "runtime/backup/catalog.h"
#include "runtime/backup/writer.h"
#include "runtime/base/io_throttle.h"
#include "runtime/base/worker.h"
#include "runtime/config/config.h"
#include "storage/node_store.h"

namespace chasqui::backup {

[[nodiscard]] Location location_of(const Config& config);

struct ReplicaPosition {
  storage::NodeStore* store = nullptr;
  ShardId shard;
  RaftIndex applied;
  HistoryEpoch epoch;
  bool leads = false;
};

class ContinuousBackup {
 public:
  // The stores and `files` outlive it.
  ContinuousBackup(const Config& config, Repository root, std::uint64_t process,
                   std::vector<storage::NodeStore*> stores, const FileStore& files);
  ~ContinuousBackup();  // waits up to 2 s for the archive, then cancels all work
  ContinuousBackup(const ContinuousBackup&) = delete;
  ContinuousBackup& operator=(const ContinuousBackup&) = delete;

  // Every archive interval, with all replicas of the process. Does not block. Pruning goes by `confirmed_time`, so a
  // clock that jumps ahead removes nothing.
  void start_round(const std::vector<ReplicaPosition>& replicas, WallTime confirmed_time);
  void add_stats(boost::json::object& stats);

 private:
  struct Archived {
    RaftIndex last;
    RaftIndex last_gap;  // a snapshot must reach this index
  };
  struct LedShard {
    ReplicaPosition position;
    std::optional<Archived> archived;  // nullopt: the destination must be asked
    WallTime archived_at;
    MonoTime safe_at;  // for the metric
  };

  void retain_logs(const std::vector<ReplicaPosition>& replicas);
  [[nodiscard]] absl::StatusOr<Repository> history();
  [[nodiscard]] Progress progress(bool is_throttled);
  void report(const char* job, const absl::Status& status);

  // continuous_archive.cc
  void archive(const LedShard& shard, Now sampled);
  [[nodiscard]] absl::StatusOr<Archived> upload_entries(const ReplicaPosition& position, std::optional<Archived> known);
  [[nodiscard]] static absl::StatusOr<Archived> find_archived(const Repository& history,
                                                              const ReplicaPosition& position);
  [[nodiscard]] absl::Status write_heads();

  // continuous_snapshots.cc
  [[nodiscard]] absl::Status maintain_snapshots();
  [[nodiscard]] absl::StatusOr<bool> is_snapshot_due(const Repository& history, const Backup& newest);
  [[nodiscard]] absl::Status upload_snapshots(const Repository& history, Backup& backup);
  [[nodiscard]] absl::Status verify_and_prune(const Repository& history, const Backup& backup);
  [[nodiscard]] std::map<ShardId, LedShard> led_shards();

  const Config config_;
  const Repository root_;
  const std::uint64_t process_;
  const std::vector<storage::NodeStore*> stores_;
  const FileStore& files_;
  IoThrottle throttle_;
  std::deque<std::vector<ReplicaPosition>> rounds_;  // the recent ones; the caller's thread
  std::map<ShardId, RaftIndex> covered_gaps_;        // the snapshot thread
  std::uint64_t checked_backup_ = 0;                 // the last one verified or found damaged; likewise

  std::mutex mutex_;  // for the members below
  std::map<ShardId, LedShard> led_;
  std::set<ShardId> archiving_;
  HistoryEpoch epoch_;
  WallTime confirmed_time_;
  std::optional<Repository> history_;
  std::int64_t snapshot_ms_ = 0;  // of the newest complete backup; 0: none is known
  MonoTime next_warning_;

  std::atomic<std::uint64_t> failures_{0};
  std::atomic<std::uint64_t> gaps_{0};
  std::atomic<std::uint64_t> lost_files_{0};
  std::atomic<std::uint64_t> bytes_{0};
  Worker archivers_;  // several, so that a large file delays only its shard
  Worker snapshots_{1, 1};
};

}  // namespace chasqui::backup
