#include "runtime/backup/continuous.h"

#include <algorithm>
#include <chrono>
#include <thread>

#include "absl/strings/str_cat.h"
#include "core/base/text.h"
#include "net/clock.h"
#include "runtime/base/logging.h"
#include "runtime/base/status_macros.h"

namespace chasqui::backup {

Location location_of(const Config& config) {
  return {config.backup_destination, config.backup_key_file, config.backup_s3_keys, config.backup_s3_ca,
          config.backup_s3_region};
}

ContinuousBackup::ContinuousBackup(const Config& config, Repository root, std::uint64_t process,
                                   std::vector<storage::NodeStore*> stores, const FileStore& files)
    : config_(config),
      root_(std::move(root)),
      process_(process),
      stores_(std::move(stores)),
      files_(files),
      throttle_(config.backup_bytes_per_s),
      archivers_(4, stores_.front()->format().shards.value) {
  std::map<ShardId, RaftIndex> everything;  // an earlier run may not have archived it
  for (std::uint32_t shard = 0; shard < stores_.front()->format().shards.value; ++shard) everything[ShardId(shard)];
  for (storage::NodeStore* store : stores_) store->log().retain_from(everything);
}

ContinuousBackup::~ContinuousBackup() {
  for (int waits = 0; waits < 100; ++waits) {
    if (const std::lock_guard lock(mutex_); archiving_.empty()) break;
    std::this_thread::sleep_for(std::chrono::milliseconds(20));
  }
  throttle_.cancel();
  root_.cancel();
  archivers_.stop();
  snapshots_.stop();
}

// Followers retain too, so that a new leader continues where the old one stopped.
void ContinuousBackup::retain_logs(const std::vector<ReplicaPosition>& replicas) {
  constexpr std::size_t rounds_retained = 8;
  rounds_.push_back(replicas);
  if (rounds_.size() <= rounds_retained) return;
  std::map<storage::NodeStore*, std::map<ShardId, RaftIndex>> floors;
  for (const ReplicaPosition& replica : replicas) floors[replica.store][replica.shard];
  for (const ReplicaPosition& replica : rounds_.front()) floors[replica.store][replica.shard] = replica.applied.next();
  for (storage::NodeStore* store : stores_) store->log().retain_from(floors[store]);
  rounds_.pop_front();
}

void ContinuousBackup::start_round(const std::vector<ReplicaPosition>& replicas, WallTime confirmed_time) {
  retain_logs(replicas);
  const Now sampled = now();
  const std::lock_guard lock(mutex_);
  confirmed_time_ = confirmed_time;
  std::map<ShardId, LedShard> before = std::exchange(led_, {});
  for (const ReplicaPosition& replica : replicas) {
    if (!replica.leads) continue;
    epoch_ = replica.epoch;
    LedShard& shard = led_[replica.shard] =
        before.contains(replica.shard) ? before[replica.shard] : LedShard{{}, {}, {}, sampled.mono};
    shard.position = replica;
    if (!archiving_.contains(replica.shard) && archivers_.submit([this, shard, sampled] { archive(shard, sampled); }))
      archiving_.insert(replica.shard);
  }
  if (!led_.empty()) (void)snapshots_.submit([this] { report("snapshot", maintain_snapshots()); });
}

void ContinuousBackup::add_stats(boost::json::object& stats) {
  const Now time = now();
  const std::lock_guard lock(mutex_);
  MonoTime oldest = time.mono;
  for (const auto& [id, shard] : led_) oldest = std::min(oldest, shard.safe_at);
  stats["backup_archive_age_ms"] = (time.mono - oldest).ns / 1'000'000;
  if (!led_.empty()) stats["backup_age_ms"] = std::max<std::int64_t>(time.wall.ms - snapshot_ms_, 0);
  stats["backup_interval_ms"] = config_.backup_snapshot_interval_h * 3'600'000;
  stats["backup_bytes"] = bytes_.load();
  stats["backup_problems"] = {{"failure", failures_.load()}, {"gap", gaps_.load()}, {"lost_file", lost_files_.load()}};
}

absl::StatusOr<Repository> ContinuousBackup::history() {
  std::unique_lock lock(mutex_);
  if (history_) return *history_;
  const std::string name = history_name(epoch_, stores_.front()->format().cluster);
  lock.unlock();
  CHASQUI_ASSIGN(opened, root_.open_or_create_history(name));
  lock.lock();
  history_ = opened;
  return opened;
}

Progress ContinuousBackup::progress(bool is_throttled) {
  return [this, is_throttled](std::uint64_t bytes) {
    bytes_ += bytes;
    return throttle_.pay(is_throttled ? bytes : 0) ? absl::OkStatus() : absl::CancelledError("the server is stopping");
  };
}

void ContinuousBackup::report(const char* job, const absl::Status& status) {
  if (status.ok() || absl::IsCancelled(status)) return;
  ++failures_;
  const std::lock_guard lock(mutex_);
  history_.reset();  // the destination may come back empty
  if (mono_now() < next_warning_) return;
  next_warning_ = mono_now() + seconds(60);
  logging::log(logging::Level::Warn, "the backup has failed and will be retried",
               {{"job", job}, {"reason", std_view(status.message())}});
}

std::map<ShardId, ContinuousBackup::LedShard> ContinuousBackup::led_shards() {
  const std::lock_guard lock(mutex_);
  return led_;
}

}  // namespace chasqui::backup
