#include "core/backup/archiver.h"

#include <algorithm>

#include "core/base/levels.h"

namespace chasqui::backup {
namespace {

constexpr std::int64_t intervals_until_stalled = 2;
constexpr Duration stalled_after_min = seconds(10);

}  // namespace

std::vector<Holdback> Report::holdbacks(MonoTime now) const {
  std::vector<Holdback> all;
  const auto add = [&all](std::string detail) {
    all.push_back({.reason = Holdback::Reason::Destination, .detail = std::move(detail)});
  };
  if (!archive_error.ok()) {
    add(std::string(archive_error.message()));
  } else if (stalled_at <= now) {
    add("the current round is overdue: the destination does not respond, or is too slow");
  } else if (!snapshot_error.ok()) {
    add(std::string(snapshot_error.message()));
  }
  all.insert(all.end(), point.holdbacks.begin(), point.holdbacks.end());
  return all;
}

Archiver::Archiver(Settings settings) : settings_(std::move(settings)) {
  CHASQUI_ASSERT(settings_.archive_interval.ns > 0 && settings_.bundle_bytes > 0, "the settings have been validated");
  progress_.archived.resize(settings_.shards.value);
}

void Archiver::request_round(Now now, RoundRequest request) {
  ++version_;
  retention_.sample(now, request);
  if (report_.stalled_at <= now.mono) progress_.is_working = false;
  for (const ReplicaPosition& replica : request.replicas) epoch_ = std::max(epoch_, replica.epoch);
  // A node that has just joined, or has a new disk, does not know its history yet.
  if (!epoch_ || !request.identity || epoch_.value() < request.identity->epoch()) return;
  if (requested_) request.urgent.merge(requested_->urgent);
  requested_ = std::move(request);
  if (!archive_lane_.is_running()) start_round(now);
}

void Archiver::start_round(Now now) {
  report_.stalled_at =
      now.mono + std::max(stalled_after_min, Duration{intervals_until_stalled * settings_.archive_interval.ns});
  archive_lane_.start(now, run_round(*std::exchange(requested_, std::nullopt)));
  CHASQUI_ASSERT(archive_lane_.is_running(), "every round begins by checking the destination");
}

Job Archiver::run_round(RoundRequest request) {
  // A shard reaches a level only after every node has locked older versions out.
  Layout wanted = Layout::Segments;
  std::set<ShardId> led;
  for (const ReplicaPosition& replica : request.replicas) {
    if (replica.level >= levels::archive_bundles) wanted = Layout::Bundles;
    if (replica.leads) led.insert(replica.shard);
  }
  const std::string history = history_name(epoch_, settings_.cluster);
  writer_.set_identity(request.identity->id());
  CHASQUI_AWAIT_JOB(guard_.open(archive_lane_, history, wanted, request));
  // If a verification has not found a backup, its cached marker has been damaged since it was read.
  const bool is_cache_wrong = absl::IsNotFound(report_.snapshot_error);
  if (is_cache_wrong) report_.snapshot_error = absl::OkStatus();
  if (guard_.take_doubt() || is_cache_wrong) survey_.forget();
  Inventory before;
  Result confirmed;
  // No watermark may be written before the destination lists every cell that had accounts at that time.
  do {
    CHASQUI_AWAIT_JOB(survey_.update(archive_lane_, guard_.layout(), led));
    CHASQUI_AWAIT_JOB(claim_history());
    CHASQUI_AWAIT_JOB(writer_.begin_round(guard_.layout(), request.members));
    // The logs let go only of what has been read back from the destination.
    before = survey_.inventory();
    retention_.set_archived(before);
    ++version_;
    ConfirmReplicas confirm;
    CHASQUI_AWAIT(result, archive_lane_.perform(confirm));
    confirmed = std::move(result);
  } while (survey_.add_cells(confirmed.cells));
  std::erase_if(confirmed.replicas, [&](const ReplicaPosition& one) { return !before.cells.contains(one.shard); });
  CHASQUI_AWAIT_JOB(logs_.archive(before, confirmed.replicas, request.urgent));
  publish(survey_.inventory(), std::move(confirmed.replicas), request.confirmed_time);
  co_return absl::OkStatus();
}

// Even a head must not be written to an archive that this process does not continue.
Job Archiver::claim_history() {
  if (absl::Status alone = ownership_.check_writer(archive_lane_.now(), survey_.bundles().newest_head(settings_.node));
      !alone.ok()) {
    has_compared_ = false;
    co_return alone;
  }
  if (!has_compared_) {
    const Inventory inventory = survey_.inventory();
    ConfirmReplicas confirm;
    CHASQUI_AWAIT(confirmed, archive_lane_.perform(confirm));
    std::erase_if(confirmed.replicas, [&](const ReplicaPosition& one) { return !inventory.cells.contains(one.shard); });
    CHASQUI_AWAIT_JOB(logs_.compare(inventory, confirmed.replicas, true));
    has_compared_ = true;
  }
  CHASQUI_AWAIT_JOB(ownership_.claim(archive_lane_));
  co_return absl::OkStatus();
}

void Archiver::publish(Inventory inventory, std::vector<ReplicaPosition> replicas, WallTime confirmed_time) {
  CHASQUI_ASSERT(inventory.shards.size() >= settings_.shards.value, "a server surveys all of its shards");
  progress_.archived.resize(inventory.shards.size());
  const Now now = archive_lane_.now();
  for (std::size_t shard = 0; shard < inventory.shards.size(); ++shard)
    progress_.archived[shard] = RaftIndex(inventory.shards[shard].tail());
  report_.point = recovery_point(inventory, now.wall);
  report_.has_surveyed = true;
  const Backup* newest = inventory.newest_complete();
  report_.newest_backup_ms = newest == nullptr ? 0 : newest->started_ms;
  snapshots_.observe(now, std::make_shared<const RoundResult>(
                              RoundResult{std::move(inventory), report_.point, std::move(replicas), confirmed_time}));
}

void Archiver::finish(Now now, LaneId id, Result result) {
  lane(id).resume(now, std::move(result));
  if (lane(id).is_running()) return;
  record_outcome(id);
  if (id == LaneId::Snapshots) return;
  report_.stalled_at = MonoTime::never();
  report_.gaps = logs_.gaps();
  report_.other_backups = guard_.other_backups();
  progress_.is_working = report_.archive_error.ok();
  if (report_.archive_error.ok() && !snapshot_lane_.is_running()) {
    snapshot_lane_.start(now, snapshots_.run());
    if (!snapshot_lane_.is_running()) record_outcome(LaneId::Snapshots);
  }
  if (requested_) start_round(now);
}

void Archiver::record_outcome(LaneId id) {
  absl::Status& error = id == LaneId::Archive ? report_.archive_error : report_.snapshot_error;
  error = lane(id).take_outcome();
  if (!error.ok()) ++report_.failures;
  if (id == LaneId::Snapshots) logs_.set_snapshot_file_error(snapshots_.file_error());
  ++version_;
}

void Archiver::check_invariants() const {
  CHASQUI_ASSERT(!requested_ || archive_lane_.is_running(), "a requested round waits only for the current one");
  CHASQUI_ASSERT(archive_lane_.is_running() == (report_.stalled_at != MonoTime::never()), "a round has a deadline");
  CHASQUI_ASSERT(!snapshot_lane_.is_running() || report_.has_surveyed, "snapshots follow a successful round");
  CHASQUI_ASSERT(report_.archive_error.ok() || !progress_.is_working, "a failing archive delays no replica");
  if (!archive_lane_.is_running()) survey_.check_invariants();
  retention_.check_invariants();
  writer_.check_invariants();
  logs_.check_invariants();
  snapshots_.check_invariants();
}

}  // namespace chasqui::backup
