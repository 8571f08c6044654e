#include "core/backup/snapshot_keeper.h"

#include <algorithm>
#include <cstdlib>

#include "core/backup/verifier.h"
#include "core/base/levels.h"

namespace chasqui::backup {
namespace {

// Followers get one round, and the time to read its result, to fill a hole before a whole backup replaces it.
Duration repair_delay_min(const Settings& settings) {
  return {settings.archive_interval.ns * 4 / 3};
}
constexpr Duration repair_delay_max = seconds(3'600);

std::pair<std::uint64_t, std::int64_t> identity_of(const Backup& backup) {
  return {backup.id, backup.started_ms};
}

}  // namespace

void SnapshotKeeper::observe(Now now, std::shared_ptr<const RoundResult> round) {
  round_ = std::move(round);
  if (!first_round_at_) first_round_at_ = now.mono;
  const std::vector<Backup>& backups = round_->inventory.backups;
  const bool is_broken = std::ranges::any_of(round_->point.holdbacks, &Holdback::needs_snapshot);
  if (!is_broken || backups.empty() || !backups.back().is_complete) {
    broken_since_.reset();
  } else if (!broken_since_) {
    broken_since_ = now.mono;
  }
  if (repair_delay_.ns == 0 || (!is_broken && !backups.empty() && backups.back().is_verified))
    repair_delay_ = repair_delay_min(settings_);
}

bool SnapshotKeeper::is_led_by_other_writer(ShardId shard) const {
  return std::ranges::any_of(round_->inventory.writers, [&](const auto& writer) {
    const auto watermark = writer.second.watermarks.find(shard);
    return writer.first != settings_.node && watermark != writer.second.watermarks.end() &&
           std::abs(lane_.now().wall.ms - watermark->second.time_ms) <=
               intervals_until_late * writer.second.interval_ms;
  });
}

// The leader of the lowest shard whose leader takes part. A confirmed leader's clock agrees with its peers'.
bool SnapshotKeeper::is_coordinator() const {
  std::uint64_t lowest = shard_ids_max;
  for (const ReplicaPosition& replica : round_->replicas) {
    if (replica.confirmation) lowest = std::min(lowest, replica.shard.value());
  }
  if (lowest == shard_ids_max) return false;
  // Just after a start of the whole cluster, the other leaders may not have written yet.
  if (lowest > 0 && lane_.now().mono - *first_round_at_ < intervals(intervals_until_late)) return false;
  for (std::uint64_t shard = 0; shard < lowest; ++shard) {
    if (is_led_by_other_writer(ShardId(shard))) return false;
  }
  return true;
}

bool SnapshotKeeper::is_due(const Backup* newest) const {
  if (newest == nullptr) return true;
  if (!newest->is_complete) return false;
  if (broken_since_ && lane_.now().mono - *broken_since_ >= repair_delay_) return true;
  // If snapshots take longer than their interval, no backup would be verified, and none would be pruned.
  if (!newest->is_verified && identity_of(*newest) != attempted_backup_) return false;
  const std::int64_t age_ms = std::abs(lane_.now().wall.ms - newest->started_ms);
  return age_ms >= settings_.snapshot_interval.ns / 1'000'000 && is_coordinator();
}

Job SnapshotKeeper::run() {
  CHASQUI_ASSERT(round_ != nullptr, "snapshots follow a successful archive round");
  file_error_.clear();
  const std::vector<Backup>& backups = round_->inventory.backups;
  Backup backup = backups.empty() ? Backup() : backups.back();
  if (is_due(backups.empty() ? nullptr : &backups.back())) CHASQUI_AWAIT_JOB(start(backup));
  if (backup.id != 0 && !backup.is_complete) CHASQUI_AWAIT_JOB(add_snapshots(backup));
  if (!backup.is_complete) co_return absl::OkStatus();
  absl::Status status = co_await check_share(backup);
  if (!is_coordinator()) co_return status;
  absl::Status verdict = co_await coordinate(backup);
  verdict.Update(status);
  co_return verdict;
}

// Older versions check no share, and none of them can run from this level on.
bool SnapshotKeeper::is_shared() const {
  return std::ranges::any_of(round_->replicas,
                             [](const ReplicaPosition& replica) { return replica.level >= levels::shared_checks; });
}

Job SnapshotKeeper::check_share(const Backup& backup) {
  if (!is_shared()) co_return absl::OkStatus();
  const std::vector<ShardId> all = shards_of(backup);
  const std::set<ShardId> shards(all.begin(), all.end());
  std::set<ShardId> led;
  for (const ReplicaPosition& replica : round_->replicas) {
    if (replica.confirmation && shards.contains(replica.shard)) led.insert(replica.shard);
  }
  CHASQUI_AWAIT_JOB(share_.run(backup, round_->inventory.layout, shards, led));
  co_return absl::OkStatus();
}

// The coordinator does not wait for a shard without a leader that takes part, and never for long.
bool SnapshotKeeper::awaits_shares(const Backup& backup, const ShareReports& reports) {
  if (std::exchange(awaited_backup_, identity_of(backup)) != identity_of(backup))
    awaited_until_ = lane_.now().mono + Duration{settings_.snapshot_interval.ns / 2};
  const auto is_awaited = [&](ShardId shard) {
    const auto replica = std::ranges::find(round_->replicas, shard, &ReplicaPosition::shard);
    const bool is_own = replica != round_->replicas.end() && replica->confirmation;
    return !is_reported(reports, shard) && (is_own || is_led_by_other_writer(shard));
  };
  return lane_.now().mono < awaited_until_ && std::ranges::any_of(shards_of(backup), is_awaited);
}

Job SnapshotKeeper::coordinate(Backup backup) {
  // Another process's finding is checked before it leads to a whole new backup.
  const std::string record = round_->inventory.damage.SerializeAsString();
  const bool has_new_finding = !record.empty() && record != checked_record_;
  // A verification may have met a hole that another node has filled since, or its marker may be lost.
  const bool needs_retry = !backup.is_verified && !broken_since_ && lane_.now().mono >= retry_at_;
  if (has_new_finding || needs_retry || identity_of(backup) != checked_backup_ || lane_.now().mono >= verify_at_) {
    ShareReports reports;
    if (is_shared()) CHASQUI_AWAIT_JOB(read_share_reports(lane_, backup, reports));
    const bool is_first = !backup.is_verified && identity_of(backup) != attempted_backup_;
    if (is_shared() && is_first && !has_new_finding && awaits_shares(backup, reports)) co_return absl::OkStatus();
    // A node reports once in each interval. A slow first check counts however long ago it began.
    std::int64_t since_ms = is_first ? 0 : lane_.now().wall.ms - 2 * settings_.verify_interval.ns / 1'000'000;
    if (has_lost_file_) since_ms = INT64_MAX;
    attempted_backup_ = identity_of(backup);
    CHASQUI_AWAIT_JOB(verify_and_prune(backup, intact_shares(reports, since_ms)));
  }
  CHASQUI_AWAIT_JOB(files_.update(lane_));
  if (files_.take_loss()) {
    verify_at_ = lane_.now().mono;
    has_lost_file_ = true;
  }
  co_return absl::OkStatus();
}

// The inventory is a moment old, so the catalog is read again. If another backup has started, the next round joins it.
Job SnapshotKeeper::start(Backup& backup) {
  std::uint64_t known = backup.id;
  for (const Fault& fault : round_->inventory.faults) {  // a backup with a damaged marker still occupies its ID
    if (fault.path.starts_with(catalog_folder))
      known = std::max(known, leading_number(fault.path.substr(fault.path.find('/') + 1)));
  }
  CHASQUI_AWAIT(catalog, lane_.list(catalog_folder));
  for (const std::string& name : catalog.names) {
    if (leading_number(name) > known) co_return absl::OkStatus();
  }
  // If the catalog was lost, the objects of earlier backups remain, and must not count for this one.
  for (bool is_free = false; !is_free;) {
    const std::string folder = manifests_folder(++known);
    CHASQUI_AWAIT(manifests, lane_.list(folder));
    is_free = manifests.names.empty();
  }
  const Backup started{known, lane_.now().wall.ms, false, false, round_->inventory.cells, 0};
  PutObject put{marker_path(started.id, "started"), started.marker().SerializeAsString()};
  CHASQUI_AWAIT(stored, lane_.perform(put));
  if (std::exchange(broken_since_, std::nullopt))
    repair_delay_ = std::min(Duration{2 * repair_delay_.ns}, repair_delay_max);
  backup = started;
  checked_backup_ = {};
  co_return absl::OkStatus();
}

// A snapshot is taken only from a replica whose log is known to continue the archive, which a successful round shows.
std::optional<PutSnapshot> SnapshotKeeper::plan_snapshot(std::uint64_t backup, ShardId shard) const {
  const auto replica = std::ranges::find(round_->replicas, shard, &ReplicaPosition::shard);
  if (replica == round_->replicas.end()) return std::nullopt;
  const bool takes_over = !replica->leads && replica->hears_leader && !is_led_by_other_writer(shard) &&
                          lane_.now().mono - *first_round_at_ >= intervals(intervals_until_late) &&
                          replica->applied.value() >= round_->inventory.shards.at(shard.value()).end();
  if (!replica->confirmation && !takes_over) return std::nullopt;
  const std::int64_t time_ms =
      replica->confirmation ? replica->confirmation->time.ms : std::min(replica->log_time.ms - 1, lane_.now().wall.ms);
  PutSnapshot put{replica->node, shard, backup, std::max<std::int64_t>(time_ms, 0), {}};
  for (const format::Damage::Item& item : round_->inventory.damage.items()) {
    if (item.shard() == shard.value()) put.damaged_paths.push_back(item.path());
  }
  return put;
}

// The marker may come from another cluster with the same ID, so the size of cell 0 is not taken from it.
std::vector<ShardId> SnapshotKeeper::shards_of(const Backup& backup) const {
  wire::Cells cells(settings_.shards);
  cells.merge(backup.cells.all());
  return cells.shards();
}

Job SnapshotKeeper::add_snapshots(Backup& backup) {
  const std::string folder = manifests_folder(backup.id);
  CHASQUI_AWAIT(before, lane_.list(folder));
  absl::Status first_error;
  const std::vector<ShardId> shards = shards_of(backup);
  for (const ShardId shard : shards) {
    const std::uint64_t number = shard.value();
    if (!round_->inventory.cells.contains(shard)) continue;  // the destination has lost what listed its cell
    const std::vector<ShardSnapshot>& known = round_->inventory.shards.at(number).snapshots;
    const bool is_faulty = !known.empty() && known.back().backup == backup.id && known.back().fault;
    if (!is_faulty && std::ranges::binary_search(before.names, std::to_string(number))) continue;
    std::optional<PutSnapshot> put = plan_snapshot(backup.id, shard);
    if (!put) continue;
    Result stored = co_await lane_.perform(*put);
    if (!stored.file_error.empty()) {
      file_error_ = stored.file_error;
      continue;
    }
    // One damaged replica must not keep the other shards from their snapshots.
    if (!stored.status.ok() && !absl::IsDataLoss(stored.status)) co_return stored.status;
    first_error.Update(stored.status);
  }
  if (!first_error.ok()) co_return first_error;
  CHASQUI_AWAIT_JOB(complete(backup));
  co_return absl::OkStatus();
}

Job SnapshotKeeper::complete(Backup& backup) {
  const std::string folder = manifests_folder(backup.id);
  CHASQUI_AWAIT(listed, lane_.list(folder));
  std::vector<std::string> paths;
  const std::vector<ShardId> shards = shards_of(backup);
  for (const ShardId shard : shards) {
    if (!std::ranges::binary_search(listed.names, std::to_string(shard.value()))) co_return absl::OkStatus();
    paths.push_back(manifest_path(backup.id, shard));
  }
  CHASQUI_AWAIT(got, lane_.get(paths));
  backup.size_bytes = 0;
  bool is_intact = true;
  for (std::size_t number = 0; number < got.contents.size(); ++number) {
    const absl::StatusOr<std::string>& content = got.contents[number];
    format::ShardManifest manifest;
    if (content.ok() && manifest.ParseFromString(*content)) {
      backup.size_bytes += manifest.size_bytes();
      continue;
    }
    // The survey may have cached the manifest before it was damaged, and no verification reads an incomplete backup.
    is_intact = false;
    std::optional<PutSnapshot> again = plan_snapshot(backup.id, shards[number]);
    if (!again) continue;
    CHASQUI_AWAIT(replaced, lane_.perform(*again));
  }
  if (!is_intact) co_return absl::OkStatus();
  PutObject put{marker_path(backup.id, "complete"), backup.marker().SerializeAsString()};
  CHASQUI_AWAIT(stored, lane_.perform(put));
  backup.is_complete = true;
  co_return absl::OkStatus();
}

Job SnapshotKeeper::verify_and_prune(Backup backup, Verifier::Skipped skipped) {
  CHASQUI_ASSERT(backup.is_complete, "only a complete backup is verified");
  // Files were read back when they were uploaded, so only their presence is checked here.
  Verifier verifier(lane_, {{round_->inventory.layout, settings_.file_name},
                            backup.id,
                            !backup.is_verified,
                            false,
                            intact_objects_,
                            std::move(skipped)});
  CHASQUI_AWAIT_JOB(verifier.run());
  const Findings& found = verifier.findings();
  intact_objects_ = verifier.intact_objects();
  has_lost_file_ = false;
  checked_record_ = found.record.SerializeAsString();
  files_.set_object_count(found.file_objects);
  absl::Status verdict;
  if (!found.fatal.empty()) {
    const Fault& fault = found.fatal.front();
    verdict = absl::DataLossError("the backup file " + fault.path +
                                  (fault.is_missing ? " is missing" : " is truncated or altered"));
  }
  if (verdict.ok() && !backup.is_verified) {
    PutObject put{marker_path(backup.id, "verified"), backup.marker().SerializeAsString()};
    CHASQUI_AWAIT(stored, lane_.perform(put));
  }
  if (verdict.ok() && (identity_of(backup) != checked_backup_ || !backup.is_verified)) {
    std::vector<Backup> backups = round_->inventory.backups;
    std::erase_if(backups, [&](const Backup& other) { return other.id >= backup.id; });
    backups.emplace_back(backup).is_verified = true;
    PruneBackups prune{oldest_needed(backups, round_->confirmed_time.ms, settings_.keep_ms), backup.id};
    CHASQUI_ASSERT(prune.oldest <= backup.id, "the newest verified backup is never pruned");
    Result pruned = co_await lane_.perform(prune);
    if (!pruned.status.ok() && !absl::IsDataLoss(pruned.status)) co_return pruned.status;
    verdict = pruned.status;  // the oldest backup to keep is damaged; a later one takes its place
    CHASQUI_AWAIT_JOB(remove_older_share_reports(lane_, backup.id));
  }
  const bool has_failed_again = !found.fatal.empty() && identity_of(backup) == checked_backup_;
  retry_delay_ = has_failed_again ? std::min(Duration{2 * retry_delay_.ns}, settings_.verify_interval) : intervals(2);
  retry_at_ = lane_.now().mono + retry_delay_;
  checked_backup_ = identity_of(backup);
  verify_at_ = lane_.now().mono + settings_.verify_interval;
  if (!found.recorded.ok()) {
    verify_at_ = lane_.now().mono;
    co_return found.recorded;
  }
  co_return verdict;
}

void SnapshotKeeper::check_invariants() const {
  CHASQUI_ASSERT((round_ != nullptr) == first_round_at_.has_value(), "the first round is recorded");
  CHASQUI_ASSERT(repair_delay_ <= std::max(repair_delay_max, repair_delay_min(settings_)),
                 "a broken backup is replaced within an hour");
  CHASQUI_ASSERT(!broken_since_ || round_->inventory.backups.back().is_complete,
                 "a backup in progress is not replaced");
  files_.check_invariants();
  share_.check_invariants();
}

}  // namespace chasqui::backup
