// Watches one archiver from its start to its end: what it writes, what that costs, and what it reports.
#pragma once

#include <set>

#include "sim/spec/backup/contents.h"

namespace chasqui::sim::spec::archive {

// What the monitors share: the recent events that excuse an archiver, and how far all have got.
struct Timeline {
  // Until then, they may not know of a harmed object, or of a write that has failed and still taken effect.
  std::int64_t uninformed_until_ms = 0;
  std::int64_t harmed_ms = 0;     // when an object was last harmed
  std::int64_t disturbed_ms = 0;  // when anything else last happened that costs extra requests
  std::int64_t faults_changed_ms = 0;
  bool is_fault_active = false;
  std::int64_t pruned_ms = 0;
  std::map<ShardId, std::uint64_t> written;                    // the highest index of a snapshot or of archived entries
  std::set<std::pair<std::uint64_t, ShardId>> read_snapshots;  // by backup: those whose rows a node has read
};

class Monitor {
 public:
  Monitor(const Cluster& cluster, Timeline& timeline, std::uint64_t node)
      : cluster_(cluster), timeline_(timeline), node_(node) {}

  // An extra round comes between the regular ones, and must archive all shards.
  void begin_round(bool is_extra);
  void check_operation(const backup::Operation& operation);
  void note_result(const backup::Result& result);
  void check_hanging_round();
  void time_out();  // the hanging round fails
  [[nodiscard]] bool hangs() const { return hangs_since_ms_ != 0; }
  void end_archive_lane(bool compares_report);
  void end_snapshot_lane();

 private:
  struct Upload {
    std::int64_t first_ms = 0;
    std::uint64_t next_round = 0;
  };
  struct Requests {
    std::uint64_t listings = 0;
    std::uint64_t reads = 0;
    std::uint64_t head_writes = 0;
    std::int64_t share_checked_ms = 0;  // A repeated write reports an earlier check.
    bool checks_owner = false;
    bool verifies = false;
    bool reports_share = false;
    bool has_failed = false;
    bool is_unavailable = false;  // no harm excuses ignoring that
    bool has_file_error = false;
    bool waits_for_file = false;
    bool reports_file_error = false;
  };

  [[nodiscard]] const backup::Archiver& archiver() const { return *cluster_.processes[node_ - 1].archiver; }
  [[nodiscard]] std::int64_t now_ms() const { return cluster_.now.wall.ms; }
  [[nodiscard]] bool is_informed() const { return now_ms() > timeline_.uninformed_until_ms; }
  [[nodiscard]] bool is_steady() const { return is_informed() && now_ms() > timeline_.disturbed_ms + 3 * interval_ms; }
  [[nodiscard]] std::uint64_t applied_before(std::size_t intervals, ShardId shard) const;

  // monitor_writes.cc
  void check_write(const backup::PutBundle& put);
  void check_write(const backup::PutObject& put);
  void check_write(const backup::PutFiles& put);
  void check_write(const backup::PutSnapshot& put) const;
  void check_write(const backup::PruneBackups& prune) const;
  void check_extent(const backup::format::BundleTable::Extent& extent, const std::string& segment, bool is_early);
  void check_share_report(const backup::PutObject& put);
  void check_head(const backup::PutObject& put);
  void check_marker(const backup::PutObject& put) const;

  void check_outcome(const absl::Status& error);
  void check_report() const;
  void check_floors();

  const Cluster& cluster_;
  Timeline& timeline_;
  const std::uint64_t node_;
  bool is_extra_ = false;
  Requests lane_;                                          // of the lane that is running
  std::vector<std::map<ShardId, std::uint64_t>> applied_;  // at each regular round
  std::size_t given_up_ = 0;                               // the first of those whose entries the logs must keep

  std::uint64_t rounds_ = 0;
  std::map<backup::FileRef, Upload> uploads_;
  std::set<std::string> verified_objects_;
  std::string put_path_;                    // of the current operation, if it writes an object
  std::set<std::string> unconfirmed_puts_;  // They have failed, but may have taken effect.
  std::int64_t first_head_ms_ = 0;
  std::int64_t hangs_since_ms_ = 0;
  std::int64_t owner_checked_ms_ = 0;
  std::int64_t verified_ms_ = 0;
  std::int64_t share_checked_ms_ = 0;
  std::uint64_t failures_ = 0;
  std::uint64_t gaps_ = 0;
  int costly_rounds_ = 0;  // in a row
  bool has_snapshot_file_error_ = false;
};

}  // namespace chasqui::sim::spec::archive
