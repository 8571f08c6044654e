// The part of ContinuousBackup that takes, verifies and prunes snapshots.
#include <unistd.h>
#include <algorithm>
#include <cstdlib>

#include "absl/strings/str_cat.h"
#include "net/clock.h"
#include "runtime/backup/continuous.h"
#include "runtime/base/idle_priority.h"
#include "runtime/base/logging.h"
#include "runtime/base/status_macros.h"

namespace chasqui::backup {

absl::Status ContinuousBackup::maintain_snapshots() {
  use_idle_priority();
  CHASQUI_ASSIGN(repository, history());
  CHASQUI_ASSIGN(backups, list_backups(repository, 2));
  Backup newest = backups.empty() ? Backup() : backups.back();
  CHASQUI_ASSIGN(is_due, is_snapshot_due(repository, newest));
  if (is_due) {
    CHASQUI_ASSIGN(started, start_backup(repository, newest.id + 1, stores_.front()->format().shards, now().wall));
    newest = started;
  }
  if (const std::lock_guard lock(mutex_); backups.empty()) {
    history_.reset();  // the destination may have been emptied
    snapshot_ms_ = 0;
  } else {
    for (const Backup& backup : backups) {
      if (backup.is_complete) snapshot_ms_ = backup.started_ms;
    }
  }
  if (!newest.is_complete) CHASQUI_TRY(upload_snapshots(repository, newest));
  const bool is_coordinator = led_shards().contains(ShardId(0));
  if (!is_coordinator || !newest.is_complete || newest.id == checked_backup_) return absl::OkStatus();
  return verify_and_prune(repository, newest);
}

absl::StatusOr<bool> ContinuousBackup::is_snapshot_due(const Repository& history, const Backup& newest) {
  if (!newest.is_complete) return newest.id == 0;
  const std::map<ShardId, LedShard> led = led_shards();
  const auto age_h = static_cast<std::uint64_t>(std::abs(now().wall.ms - newest.started_ms)) / 3'600'000;
  // Only one node's clock counts. A backup that failed its verification is replaced after an hour.
  const bool is_damaged = newest.id == checked_backup_ && !newest.is_verified;
  if (led.contains(ShardId(0)) && age_h >= (is_damaged ? 1 : config_.backup_snapshot_interval_h)) return true;
  for (const auto& [id, shard] : led) {
    if (!shard.archived || shard.archived->last_gap <= covered_gaps_[id]) continue;
    CHASQUI_ASSIGN(manifest, read_manifest(history, newest.id, id));
    covered_gaps_[id] = RaftIndex(manifest.numbers().applied_index());
    if (shard.archived->last_gap > covered_gaps_[id]) return true;
  }
  return false;
}

absl::Status ContinuousBackup::upload_snapshots(const Repository& history, Backup& backup) {
  CHASQUI_ASSIGN(missing, missing_shards(history, backup));
  Writer writer(history, files_, progress(true), true);
  absl::Status status;
  for (const auto& [id, shard] : led_shards()) {
    // Not before the archive is known to continue this replica's log.
    if (status.ok() && missing.contains(id) && shard.archived)
      status = writer.write_snapshot(backup.id, shard.position.store->store(), id);
  }
  lost_files_ += writer.lost_files();
  CHASQUI_TRY(status);
  return try_to_complete(history, backup);
}

// Files were read back when they were uploaded, so only their presence is checked here.
absl::Status ContinuousBackup::verify_and_prune(const Repository& history, const Backup& backup) {
  for (std::uint32_t shard = 0; shard < backup.shards.value && !backup.is_verified; ++shard) {
    const std::string folder = files_folder(ShardId(shard));
    CHASQUI_ASSIGN(names, history.list(folder));
    const auto check_files = [&](const std::vector<Row>& rows) {
      for (const Row& row : rows) {
        const std::optional<FileRef> file = FileRef::of(row);
        if (!file || std::ranges::binary_search(names, history.file_name(*file) + ".lost")) continue;
        for (std::uint64_t part = 0; part < file->parts(); ++part) {
          const std::string name = absl::StrCat(history.file_name(*file), ".", part);
          if (!std::ranges::binary_search(names, name)) return history.damaged(folder + name, "is missing");
        }
      }
      return absl::OkStatus();
    };
    const absl::Status status = read_rows(history, backup.id, ShardId(shard), progress(true), check_files);
    if (absl::IsDataLoss(status)) checked_backup_ = backup.id;
    CHASQUI_TRY(status);
  }
  CHASQUI_TRY(set_verified(history, backup, true));
  CHASQUI_ASSIGN(backups, list_backups(history));
  const auto keep_ms = static_cast<std::int64_t>(config_.backup_keep_days) * 86'400'000;
  const WallTime confirmed = [this] {
    const std::lock_guard lock(mutex_);
    return confirmed_time_;
  }();
  CHASQUI_ASSIGN(
      removed,
      prune(history, backups, restore::oldest_needed({backups.begin(), backups.end()}, confirmed.ms, keep_ms), false));
  checked_backup_ = backup.id;
  logging::log(logging::Level::Info, "a backup is complete and verified",
               {{"backup", backup.id}, {"pruned_objects", removed}});
  return absl::OkStatus();
}

}  // namespace chasqui::backup
