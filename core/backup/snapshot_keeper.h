// Decides when a backup starts, which snapshots this process adds to it, and when it is verified and pruned.
//
// Any node starts the first backup, and one that replaces a gap or a lost object. One node, the coordinator, starts the
// periodic backups, verifies what the nodes' shares leave open (shares.h), and prunes. Two nodes may briefly both act
// as the coordinator, which only repeats work.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/backup/file_watch.h"
#include "core/backup/operations.h"
#include "core/backup/recovery_point.h"
#include "core/backup/settings.h"
#include "core/backup/shares.h"

namespace chasqui::backup {

// The outcome of an archive round.
struct RoundResult {
  Inventory inventory;
  RecoveryPoint point;
  std::vector<ReplicaPosition> replicas;
  WallTime confirmed_time;
};

class SnapshotKeeper {
 public:
  SnapshotKeeper(const Settings& settings, Lane& lane) : settings_(settings), lane_(lane) {}

  // After every successful round, also while run() is in progress.
  void observe(Now now, std::shared_ptr<const RoundResult> round);
  Job run();
  // Why the last run() could not read an attachment, or empty.
  [[nodiscard]] const std::string& file_error() const { return file_error_; }
  void check_invariants() const;

 private:
  [[nodiscard]] Duration intervals(std::int64_t count) const { return {count * settings_.archive_interval.ns}; }
  // Whether another node has recently confirmed that it leads the shard.
  [[nodiscard]] bool is_led_by_other_writer(ShardId shard) const;
  [[nodiscard]] bool is_coordinator() const;
  [[nodiscard]] bool is_due(const Backup* newest) const;
  [[nodiscard]] std::optional<PutSnapshot> plan_snapshot(std::uint64_t backup, ShardId shard) const;
  [[nodiscard]] std::vector<ShardId> shards_of(const Backup& backup) const;
  Job start(Backup& backup);
  Job add_snapshots(Backup& backup);
  Job complete(Backup& backup);
  [[nodiscard]] bool is_shared() const;
  Job check_share(const Backup& backup);
  [[nodiscard]] bool awaits_shares(const Backup& backup, const ShareReports& reports);
  Job coordinate(Backup backup);
  Job verify_and_prune(Backup backup, Verifier::Skipped skipped);

  const Settings& settings_;
  Lane& lane_;
  std::shared_ptr<const RoundResult> round_;
  std::optional<MonoTime> first_round_at_;
  std::optional<MonoTime> broken_since_;  // the newest backup has needed a replacement since then
  Duration repair_delay_;                 // it doubles while replacements do not help
  // The ID and start of the last backup whose verification has ended, with either result. A new archive reuses the IDs.
  std::pair<std::uint64_t, std::int64_t> checked_backup_;
  std::pair<std::uint64_t, std::int64_t> attempted_backup_;  // likewise, if it has only begun
  std::pair<std::uint64_t, std::int64_t> awaited_backup_;    // likewise, if it waits for the nodes' shares
  MonoTime awaited_until_;
  bool has_lost_file_ = false;  // The reports may be older than that loss.
  MonoTime verify_at_;
  MonoTime retry_at_;  // if that backup is still not verified
  Duration retry_delay_;
  std::string checked_record_;            // the record of damage that the last verification has left
  std::set<std::string> intact_objects_;  // the archive objects that it has found intact
  std::string file_error_;
  FileWatch files_{settings_};
  ShareCheck share_{settings_, lane_};
};

}  // namespace chasqui::backup
