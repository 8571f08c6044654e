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
  if (!archive_error.ok() && !awaits_lease) {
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
  publish_data_state();
}

bool Archiver::take_request(Now now, const RoundRequest& request) {
  data_.observe(now.mono, request);
  publish_data_state();
  for (const ReplicaPosition& replica : request.replicas) epoch_ = std::max(epoch_, replica.epoch);
  // A node that has just joined, or has a new disk, does not know its history yet.
  return epoch_ && request.identity && epoch_.value() >= request.identity->epoch();
}

void Archiver::request_round(Now now, RoundRequest request) {
  retention_.sample(now, request);
  if (report_.stalled_at <= now.mono) progress_.is_working = false;
  if (!take_request(now, request)) return;
  if (requested_) request.urgent.merge(requested_->urgent);
  requested_ = std::move(request);
  if (!archive_lane_.is_running()) start(now, run_round(*std::exchange(requested_, std::nullopt)));
}

void Archiver::check_data(Now now, RoundRequest request) {
  const bool knows_history = take_request(now, request);
  if (archive_lane_.is_running() || !request.identity || !data_.begins_attempt(now.mono)) return;
  is_check_running_ = true;
  start(now, run_check(std::move(request), knows_history));
}

void Archiver::start(Now now, Job job) {
  report_.stalled_at =
      now.mono + std::max(stalled_after_min, Duration{intervals_until_stalled * settings_.archive_interval.ns});
  archive_lane_.start(now, std::move(job));
  if (!archive_lane_.is_running()) end_round(now);
}

// Any failure ends the check. The rounds then report it, and keep looking for evidence.
Job Archiver::run_check(RoundRequest request, bool knows_history) {
  CHASQUI_AWAIT_JOB(data_.permit_writes(archive_lane_, request));
  if (!knows_history) co_return absl::NotFoundError("the process has no replica to compare");
  OpenHistory open{history_name(epoch_, settings_.cluster)};
  CHASQUI_AWAIT(opened, archive_lane_.perform(open));
  CHASQUI_AWAIT_JOB(ownership_.check(archive_lane_, *request.identity, false, false));
  CHASQUI_AWAIT_JOB(data_.check_successors(archive_lane_, ownership_.claim_token()));
  const std::set<ShardId> written;
  CHASQUI_AWAIT_JOB(survey_.update(archive_lane_, opened.layout, written));
  CHASQUI_AWAIT_JOB(compare_logs(false));
  co_return absl::OkStatus();
}

Job Archiver::run_round(RoundRequest request) {
  CHASQUI_AWAIT_JOB(data_.permit_writes(archive_lane_, request));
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
  CHASQUI_AWAIT_JOB(data_.check_successors(archive_lane_, ownership_.claim_token()));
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
  if (request.is_last) writer_.set_last();
  CHASQUI_AWAIT_JOB(logs_.archive(before, confirmed.replicas, request.urgent));
  publish(survey_.inventory(), std::move(confirmed.replicas), request.confirmed_time);
  co_return absl::OkStatus();
}

// Even a head must not be written to an archive that this process does not continue.
Job Archiver::claim_history() {
  const format::StreamHead* newest = survey_.bundles().newest_head(settings_.node);
  const bool is_foreign = newest != nullptr && newest->seat() != 0 &&
                          settings_.seat.is_foreign(newest->seat(), newest->time_ms(), writer_.written_ms());
  const absl::Status alone = ownership_.check_writer(archive_lane_.now(), is_foreign ? newest : nullptr);
  if (is_foreign && newest->seat() == settings_.seat.current) writer_.abandon_stream();
  // The other writer may have added entries, so all shards are compared again when it appears and when it has gone.
  if (is_foreign || !has_compared_) CHASQUI_AWAIT_JOB(compare_logs(has_compared_ || alone.ok()));
  has_compared_ = alone.ok();
  awaits_lease_ = absl::IsUnavailable(alone);
  if (!alone.ok()) co_return alone;
  CHASQUI_AWAIT_JOB(ownership_.claim(archive_lane_));
  co_return absl::OkStatus();
}

Job Archiver::compare_logs(bool repeats) {
  const Inventory inventory = survey_.inventory();
  if (!report_.has_surveyed) publish_archived(inventory);
  const bool has_all_leaders = data_.has_all_leaders();  // Before that, a replica may be missing from the list.
  ConfirmReplicas confirm;
  CHASQUI_AWAIT(confirmed, archive_lane_.perform(confirm));
  std::erase_if(confirmed.replicas, [&](const ReplicaPosition& one) { return !inventory.cells.contains(one.shard); });
  CHASQUI_AWAIT_JOB(logs_.compare(inventory, confirmed.replicas, repeats));
  const auto continues = [&](const ReplicaPosition& replica) { return logs_.continues(inventory, replica); };
  if (has_all_leaders && std::ranges::all_of(confirmed.replicas, continues)) data_.end_checking();
  publish_data_state();
  co_return absl::OkStatus();
}

void Archiver::publish_data_state() {
  if (const std::optional<ShardId> shard = logs_.contradicted_shard())
    data_.add_contradiction(*shard, ownership_.claim_token());
  progress_.data = data_.state();
  progress_.is_binding = data_.is_binding(ownership_.claim_token());
  report_.hold = data_.hold();
  ++version_;
}

void Archiver::publish_archived(const Inventory& inventory) {
  CHASQUI_ASSERT(inventory.shards.size() >= settings_.shards.value, "a server surveys all of its shards");
  progress_.archived.resize(inventory.shards.size());
  for (std::size_t shard = 0; shard < inventory.shards.size(); ++shard)
    progress_.archived[shard] = RaftIndex(inventory.shards[shard].tail());
}

void Archiver::publish(Inventory inventory, std::vector<ReplicaPosition> replicas, WallTime confirmed_time) {
  publish_archived(inventory);
  const Now now = archive_lane_.now();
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
  id == LaneId::Archive ? end_round(now) : record_outcome(id);
}

void Archiver::end_round(Now now) {
  report_.stalled_at = MonoTime::never();
  if (std::exchange(is_check_running_, false)) {
    if (!archive_lane_.take_outcome().ok()) data_.end_checking();
  } else {
    report_.awaits_lease = std::exchange(awaits_lease_, false);
    record_outcome(LaneId::Archive);
    report_.gaps = logs_.gaps();
    report_.other_backups = guard_.other_backups();
    progress_.is_working = report_.archive_error.ok();
    if (!report_.archive_error.ok()) data_.on_round_failed();
    if (report_.archive_error.ok() && !snapshot_lane_.is_running()) {
      snapshot_lane_.start(now, snapshots_.run());
      if (!snapshot_lane_.is_running()) record_outcome(LaneId::Snapshots);
    }
  }
  publish_data_state();
  if (requested_) start(now, run_round(*std::exchange(requested_, std::nullopt)));
}

void Archiver::record_outcome(LaneId id) {
  absl::Status& error = id == LaneId::Archive ? report_.archive_error : report_.snapshot_error;
  error = lane(id).take_outcome();
  if (!error.ok() && !(id == LaneId::Archive && report_.awaits_lease)) ++report_.failures;
  if (id == LaneId::Snapshots) logs_.set_snapshot_file_error(snapshots_.file_error());
  ++version_;
}

void Archiver::check_invariants() const {
  CHASQUI_ASSERT(!requested_ || archive_lane_.is_running(), "a requested round waits only for the current one");
  CHASQUI_ASSERT(archive_lane_.is_running() == (report_.stalled_at != MonoTime::never()), "a round has a deadline");
  CHASQUI_ASSERT(!snapshot_lane_.is_running() || report_.has_surveyed, "snapshots follow a successful round");
  CHASQUI_ASSERT(report_.archive_error.ok() || !progress_.is_working, "a failing archive delays no replica");
  if (!archive_lane_.is_running()) survey_.check_invariants();
  CHASQUI_ASSERT(report_.hold.has_value() == (progress_.data == DataState::Held), "the driver knows every hold");
  data_.check_invariants();
  retention_.check_invariants();
  writer_.check_invariants();
  logs_.check_invariants();
  snapshots_.check_invariants();
}

}  // namespace chasqui::backup
