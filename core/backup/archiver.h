// The continuous backup of one process, as a state machine without I/O (docs/internals/backup.md).
//
// The driver calls request_round() every archive interval, and after ArchiveWanted. With Settings::checks_at_start, it
// also calls check_data() several times a second while progress() says Checking. After each call of those two or of
// finish(), it must:
//   - perform the operation of each lane, if there is one, and pass its result to finish(). The lanes are independent,
//     so a long snapshot never delays the archive;
//   - make the logs keep their entries from log_floors() on;
//   - step progress() at each core node if it has changed.
// The calls must not overlap. Destroying the archiver abandons its operations, as a crash does.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>

#include "core/backup/data_check.h"
#include "core/backup/history_guard.h"
#include "core/backup/log_archiver.h"
#include "core/backup/snapshot_keeper.h"
#include "core/io.h"

namespace chasqui::backup {

enum class LaneId : std::uint8_t { Archive, Snapshots };

// What the process reports about the backup of the whole cluster.
struct Report {
  RecoveryPoint point;  // as of the last successful round
  bool has_surveyed = false;
  std::int64_t newest_backup_ms = 0;  // the start of the newest complete backup; 0: none is known
  absl::Status archive_error;         // of the last job of each lane
  absl::Status snapshot_error;
  MonoTime stalled_at = MonoTime::never();  // if the current round has not ended by then
  std::uint64_t failures = 0;
  std::uint64_t gaps = 0;
  OtherBackups other_backups = OtherBackups::Unknown;  // until the first round has ended
  bool awaits_lease = false;         // `archive_error` only says that this node may still run elsewhere
  std::optional<format::Hold> hold;  // the driver keeps it for Settings::hold

  // Those of `point`, after those of this process.
  [[nodiscard]] std::vector<Holdback> holdbacks(MonoTime now) const;
};

class Archiver {
 public:
  explicit Archiver(Settings settings);

  // Starts a round, or one more after the current round.
  void request_round(Now now, RoundRequest request);
  // Compares the logs with the archive if that is due, without writing anything.
  void check_data(Now now, RoundRequest request);
  [[nodiscard]] std::optional<Operation> take_operation(LaneId id) { return lane(id).take_operation(); }
  void finish(Now now, LaneId id, Result result);
  [[nodiscard]] bool is_archiving() const { return archive_lane_.is_running(); }

  // It rises whenever the results of the next three functions may have changed.
  [[nodiscard]] std::uint64_t version() const { return version_; }
  [[nodiscard]] std::map<ShardId, RaftIndex> log_floors() const { return retention_.floors(); }
  [[nodiscard]] const ArchiveProgress& progress() const { return progress_; }
  [[nodiscard]] const Report& report() const { return report_; }
  void check_invariants() const;

 private:
  [[nodiscard]] Lane& lane(LaneId id) { return id == LaneId::Archive ? archive_lane_ : snapshot_lane_; }
  [[nodiscard]] bool take_request(Now now, const RoundRequest& request);  // false: its history is not known yet
  void start(Now now, Job job);
  Job run_check(RoundRequest request, bool knows_history);
  Job run_round(RoundRequest request);
  Job claim_history();
  Job compare_logs(bool repeats);
  void publish_archived(const Inventory& inventory);
  void publish_data_state();
  void end_round(Now now);
  void publish(Inventory inventory, std::vector<ReplicaPosition> replicas, WallTime confirmed_time);
  void record_outcome(LaneId id);

  const Settings settings_;
  Ownership ownership_{settings_};
  DataCheck data_{settings_};
  HistoryGuard guard_{settings_, ownership_};
  Survey survey_{{.shards = settings_.shards}};
  LogRetention retention_{settings_};
  ArchiveWriter writer_{settings_, archive_lane_, survey_};
  LogArchiver logs_{settings_, archive_lane_, writer_, retention_};
  SnapshotKeeper snapshots_{settings_, snapshot_lane_};
  std::optional<RoundRequest> requested_;
  HistoryEpoch epoch_;
  bool has_compared_ = false;  // the logs with the archive, since another process may last have written as this node
  bool is_check_running_ = false;  // in the archive lane, instead of a round
  bool awaits_lease_ = false;      // the current round has ended for that reason
  ArchiveProgress progress_;
  Report report_;
  std::uint64_t version_ = 0;
  // Last, because their jobs refer to the members above.
  Lane archive_lane_;
  Lane snapshot_lane_;
};

}  // namespace chasqui::backup
