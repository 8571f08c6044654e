#include "sim/spec/backup/monitor.h"

#include "core/base/levels.h"
#include "sim/spec/mismatch.h"

namespace chasqui::sim::spec::archive {
namespace {

constexpr std::size_t intervals_always_kept = 8;

}  // namespace

std::uint64_t Monitor::applied_before(std::size_t intervals, ShardId shard) const {
  if (intervals >= applied_.size()) return 0;
  const auto& applied = applied_[applied_.size() - 1 - intervals];
  return applied.contains(shard) ? applied.at(shard) : 0;
}

void Monitor::begin_round(bool is_extra) {
  is_extra_ = is_extra;
  ++rounds_;
  if (is_extra && !applied_.empty()) return;
  auto& applied = applied_.emplace_back();
  for (const auto& [shard, log] : cluster_.logs) applied[shard] = log.entries.size();
  for (std::size_t kept = applied_.size() - 1 - given_up_; kept > intervals_always_kept; --kept, ++given_up_) {
    std::uint64_t bytes = 0;
    for (const auto& [shard, index] : applied) bytes += (index - applied_before(kept, shard)) * entry_bytes;
    if (kept <= cluster_.settings.retained_intervals_max && bytes <= cluster_.settings.retained_bytes_max &&
        !cluster_.faults.is_disk_low)
      break;
  }
}

void Monitor::check_operation(const backup::Operation& operation) {
  const auto* put = std::get_if<backup::PutObject>(&operation);
  put_path_ = put != nullptr ? put->path : "";
  std::visit(
      [this](const auto& kind) {
        if constexpr (requires { this->check_write(kind); }) this->check_write(kind);
      },
      operation);
  if (std::holds_alternative<backup::ListObjects>(operation)) {
    ++lane_.listings;
  } else if (const auto* get = std::get_if<backup::GetObjects>(&operation)) {
    lane_.reads += get->paths.size();
    lane_.checks_owner |= std::ranges::count(get->paths, "owner") > 0;
  } else if (const auto* batch = std::get_if<backup::ReadObjects>(&operation)) {
    for (const backup::ReadObjects::Read& read : batch->reads) {
      const auto* object = std::get_if<backup::ReadArchiveObject>(&read);
      const auto* snapshot = std::get_if<backup::ReadSnapshot>(&read);
      const bool repeats = std::holds_alternative<backup::ReadFile>(read) ||
                           (snapshot != nullptr && snapshot->checks_rows) ||
                           (object != nullptr && !verified_objects_.insert(object->path).second);
      require(!repeats || !is_steady() || failures_ > 0 || timeline_.harmed_ms > 0,
              "a routine verification reads an object again");
      if (snapshot == nullptr || !snapshot->checks_rows) continue;
      timeline_.read_snapshots.emplace(snapshot->backup, snapshot->shard);
      const bool is_shared = cluster_.level >= levels::shared_checks && timeline_.harmed_ms == 0 &&
                             !timeline_.is_fault_active && is_informed() &&
                             now_ms() > timeline_.faults_changed_ms + 3 * interval_ms;
      require(!is_shared || cluster_.logs.at(snapshot->shard).leader == node_, "it verifies another node's share");
    }
  } else if (std::holds_alternative<backup::CheckHistory>(operation)) {
    lane_.verifies = true;
  } else if (std::holds_alternative<backup::OpenHistory>(operation) ||
             std::holds_alternative<backup::GetSegment>(operation) ||
             std::holds_alternative<backup::GetBundleTable>(operation)) {
    ++lane_.reads;
  } else if (std::holds_alternative<backup::PutHistoryMarker>(operation) ||
             std::holds_alternative<backup::RememberHistory>(operation)) {
    require(!is_steady(), "it records the history again");
  }
}

void Monitor::note_result(const backup::Result& result) {
  unconfirmed_puts_.erase(put_path_);
  if (!put_path_.empty() && !result.status.ok()) unconfirmed_puts_.insert(put_path_);
  lane_.has_file_error |= !result.file_error.empty();
  lane_.has_failed |= !result.status.ok() && result.file_error.empty();
  lane_.is_unavailable |= absl::IsUnavailable(result.status) && result.file_error.empty();
  for (const backup::FileState state : result.files) lane_.waits_for_file |= state != backup::FileState::Stored;
}

void Monitor::check_outcome(const absl::Status& error) {
  const backup::Report& report = archiver().report();
  if ((is_informed() && (timeline_.harmed_ms == 0 || !lane_.has_failed)) || lane_.is_unavailable)
    require(error.ok() != lane_.has_failed, "it reports the outcome ", error.ToString());
  if (!error.ok()) ++failures_;
  require(report.failures == failures_, "it counts ", report.failures, " failures instead of ", failures_);
  const absl::Status& shown = report.archive_error.ok() ? report.snapshot_error : report.archive_error;
  const std::vector<backup::Holdback> holdbacks = report.holdbacks(cluster_.now.mono);
  require(holdbacks.size() == report.point.holdbacks.size() + (shown.ok() ? 0 : 1) &&
              (shown.ok() || holdbacks.front().detail == shown.message()),
          "its holdbacks contradict the outcome ", shown.ToString());
}

void Monitor::check_hanging_round() {
  if (hangs_since_ms_ == 0) hangs_since_ms_ = now_ms();
  check_floors();
  const backup::Report& report = archiver().report();
  if (!report.archive_error.ok() || !report.snapshot_error.ok()) return;
  const bool is_overdue = now_ms() >= hangs_since_ms_ + 2 * interval_ms;
  require(archiver().progress().is_working != is_overdue &&
              report.holdbacks(cluster_.now.mono).size() == report.point.holdbacks.size() + (is_overdue ? 1 : 0),
          "it misreports a round that has hung for ", now_ms() - hangs_since_ms_, " ms");
}

void Monitor::time_out() {
  hangs_since_ms_ = 0;
  ++failures_;
}

// docs/operating/backup.md states the number of requests.
void Monitor::end_archive_lane(bool compares_report) {
  const backup::Report& report = archiver().report();
  check_outcome(report.archive_error);
  require(archiver().progress().is_working == report.archive_error.ok(),
          "replicas wait for a failing archive, or not for a working one");
  check_floors();
  if (report.archive_error.ok()) {
    const bool has_bundles = cluster_.level >= levels::archive_bundles;
    require(cluster_.destination.marker == (has_bundles ? backup::Layout::Bundles : backup::Layout::Segments),
            "the layout does not follow the feature level");
    require(report.other_backups == backup::OtherBackups::None, "it reports the backups of another cluster");
    require(report.gaps == gaps_ || (failures_ > 0 && report.gaps < gaps_), "it counts ", report.gaps,
            " gaps instead of ", gaps_);
    require(lane_.head_writes == 0 || lane_.reports_file_error == (lane_.has_file_error || has_snapshot_file_error_),
            "its head misreports the state of the bucket");
    if (compares_report && is_informed()) check_report();
    const std::uint64_t extra = lane_.checks_owner ? 1 : 0;
    // For eight rounds after a prune or a fault, a node also lists the newest bundles.
    const bool is_measured = is_steady() &&
                             now_ms() > std::max(timeline_.pruned_ms, timeline_.faults_changed_ms) + 9 * interval_ms &&
                             has_bundles && cluster_.destination.list("heads/").empty() && timeline_.harmed_ms == 0;
    const bool is_costly =
        lane_.listings > 3 + extra || lane_.reads > cluster_.processes.size() + 1 + extra || lane_.head_writes > 1;
    // A new folder or page costs a request once.
    if (is_measured) costly_rounds_ = is_costly ? costly_rounds_ + 1 : 0;
    require(costly_rounds_ < 5, "each round costs ", lane_.listings, " listings, ", lane_.reads, " reads and ",
            lane_.head_writes, " writes of the head");
    require(!lane_.checks_owner || !is_steady() || now_ms() > owner_checked_ms_ + 3 * interval_ms,
            "it checks the owner too often");
    if (lane_.checks_owner) owner_checked_ms_ = now_ms();
  }
  lane_ = {};
}

void Monitor::end_snapshot_lane() {
  // Only a leader records a gap. A verification takes the one that a follower has left for a lost object.
  if (lane_.verifies && absl::IsDataLoss(archiver().report().snapshot_error))
    lane_.has_failed |= Contents(cluster_).is_broken();
  check_outcome(archiver().report().snapshot_error);
  has_snapshot_file_error_ = lane_.has_file_error;
  if (is_steady()) {
    const bool coordinates = cluster_.logs.begin()->second.leader == node_;
    const bool is_due = coordinates && milliseconds(now_ms() - verified_ms_) >= cluster_.settings.verify_interval;
    require(lane_.verifies == is_due, is_due ? "it omits a verification" : "it verifies too early");
    const bool is_share_due = cluster_.level >= levels::shared_checks &&
                              milliseconds(now_ms() - share_checked_ms_) >= cluster_.settings.verify_interval;
    require(lane_.reports_share == is_share_due, is_share_due ? "it omits its share" : "it checks its share too early");
    require(lane_.verifies || lane_.reports_share || lane_.listings + lane_.reads == (coordinates ? 1U : 0U),
            "the snapshot lane makes ", lane_.listings + lane_.reads, " requests");
  }
  if (lane_.verifies) verified_ms_ = now_ms();
  if (lane_.reports_share) share_checked_ms_ = lane_.share_checked_ms;
  lane_ = {};
}

void Monitor::check_report() const {
  Contents contents(cluster_);
  contents.forget_older_backups();
  const backup::Report& report = archiver().report();
  const std::string point = describe(report.point, cluster_.destination);
  const std::string expected = contents.expected_point();
  // A head of the first layout replaces the only copy of an earlier watermark, which the node may still remember.
  // A shard's new leader writes its own in the first round after the fault, which may follow this node's.
  const bool follows_fault = timeline_.is_fault_active || now_ms() <= timeline_.faults_changed_ms + interval_ms;
  const bool may_know_more = cluster_.level < levels::archive_bundles && (follows_fault || contents.is_broken());
  require(point == expected || may_know_more, "it reports the recovery point ", point, " instead of ", expected);
  require(report.has_surveyed && report.newest_backup_ms == contents.newest_backup_ms(),
          "it reports the wrong backup as the newest");
  for (const auto& [id, shard] : contents.shards) {
    const Log& log = cluster_.logs.at(id);
    const std::uint64_t due = log.leader == node_ || is_extra_ ? log.entries.size() : applied_before(2, id);
    std::uint64_t end = shard.end;
    if (lane_.waits_for_file && cluster_.level < levels::archive_bundles) continue;
    for (const StoredRange& range : shard.early_ranges) end = std::max(end, lane_.waits_for_file ? range.last : 0);
    const auto& log_first = cluster_.processes[node_ - 1].log_first;
    require(end >= due || (log_first.contains(id) && log_first.at(id) > due), "the archive of shard ", id.value(),
            " ends at ", end, " instead of ", due);
    const std::uint64_t progress = archiver().progress().archived.at(id.value()).value();
    require(progress <= shard.end && (!is_steady() || progress >= due), "it reports that shard ", id.value(),
            " is archived up to ", progress);
  }
}

void Monitor::check_floors() {
  const std::map<ShardId, RaftIndex> floors = archiver().log_floors();

  for (const auto& [shard, index] : applied_.back()) {
    const std::uint64_t floor = floors.at(shard).value();
    const std::uint64_t highest = applied_before(intervals_always_kept, shard);
    const std::uint64_t lowest = given_up_ == 0 ? 0 : applied_before(applied_.size() - 1 - given_up_, shard);
    require(floor <= highest && floor >= (is_steady() && cluster_.level >= levels::archive_bundles ? highest : lowest),
            "the log of shard ", shard.value(), " begins at ", floor, ", with the limits ", lowest, " and ", highest);
    require(floor <= std::max(lowest, timeline_.written[shard]), "the log of shard ", shard.value(),
            " drops unarchived entries");
  }
}

}  // namespace chasqui::sim::spec::archive
