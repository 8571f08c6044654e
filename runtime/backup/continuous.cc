#include "runtime/backup/continuous.h"

#include <algorithm>
#include <boost/json.hpp>
#include <chrono>

#include "core/base/digest.h"
#include "core/base/text.h"
#include "net/clock.h"
#include "runtime/backup/holdback_text.h"
#include "runtime/backup/members.h"
#include "runtime/base/background_priority.h"
#include "runtime/base/logging.h"

namespace chasqui::backup {
namespace {

constexpr Duration between_warnings = seconds(60);

Settings settings_of(const Config& config, std::uint64_t process, const Server& server, const format::Binding& binding,
                     FileNamer file_name) {
  const storage::Format& format = server.stores.begin()->second->format();
  Settings settings;
  settings.node = process;
  settings.cluster = format.cluster;
  settings.shards = format.shards;
  settings.nonce = xxh3_64(storage::random_store_id()) >> 32;
  settings.archive_interval = seconds(static_cast<std::int64_t>(config.backup_archive_interval_s));
  settings.snapshot_interval = seconds(static_cast<std::int64_t>(config.backup_snapshot_interval_h) * 3'600);
  settings.verify_interval = {240 * settings.archive_interval.ns};  // an hour by default
  settings.keep_ms = static_cast<std::int64_t>(config.backup_keep_days) * 86'400'000;
  settings.seat = server.seat;
  settings.member = describe_member(config);
  settings.hold = server.hold;
  settings.checks_at_start = true;
  settings.expected_history = binding.history();
  settings.is_destination_changed = binding.is_changed();
  settings.file_name = std::move(file_name);
  return settings;
}

}  // namespace

ContinuousBackup::ContinuousBackup(const Config& config, Repository root, std::uint64_t process, Server server,
                                   const format::Binding& binding)
    : config_(config),
      server_(std::move(server)),
      started_(mono_now()),
      operations_(config_, std::move(root), server_, binding),
      pace_(seconds(static_cast<std::int64_t>(config.backup_archive_interval_s))),
      archiver_(settings_of(config, process, server_, binding, operations_.file_namer())),
      floors_(archiver_.log_floors()),
      report_(archiver_.report()) {
  for (const auto& [node, store] : server_.stores)
    store->log().retain_from(floors_, map_shard_of(store->format().shards));
  (void)snapshot_lane_.submit(&use_background_priority);
}

ContinuousBackup::~ContinuousBackup() {
  archiver_thread_.stop();
  operations_.cancel();
  archive_lane_.stop();
  snapshot_lane_.stop();
}

void ContinuousBackup::request_round(RoundRequest request) {
  const std::lock_guard lock(mutex_);
  if (request_) request.urgent.merge(request_->urgent);
  if (!std::exchange(request_, std::move(request))) (void)archiver_thread_.submit([this] { take_request(); });
}

void ContinuousBackup::check_data(RoundRequest request) {
  const std::lock_guard lock(mutex_);
  if (is_check_queued_) return;
  is_check_queued_ = archiver_thread_.submit([this, request = std::move(request)] {
    archiver_.check_data(now(), request);
    follow_archiver();
    const std::lock_guard done(mutex_);
    is_check_queued_ = false;
  });
}

std::optional<format::Hold> ContinuousBackup::hold() const {
  const std::lock_guard lock(mutex_);
  return report_.hold;
}

bool ContinuousBackup::wants_extra_round() {
  const bool is_wanted = pace_.wants_extra_round(mono_now(), report().point.holdbacks);
  const std::lock_guard lock(mutex_);
  return (is_wanted || report_.awaits_lease) && !is_archiving_;
}

void ContinuousBackup::finish(RoundRequest request) {
  request.is_last = true;
  for (const ReplicaPosition& replica : request.replicas) request.urgent.insert(replica.shard);
  operations_.set_final_replicas(request.replicas);
  request_round(std::move(request));
  std::unique_lock lock(mutex_);
  idle_.wait_for(lock, std::chrono::seconds(2), [this] { return !request_ && !is_archiving_; });
}

void ContinuousBackup::take_request() {
  std::unique_lock lock(mutex_);
  RoundRequest request = *std::exchange(request_, std::nullopt);
  is_archiving_ = true;
  lock.unlock();
  archiver_.request_round(now(), std::move(request));
  follow_archiver();
}

void ContinuousBackup::follow_archiver() {
  for (const LaneId lane : {LaneId::Archive, LaneId::Snapshots}) {
    std::optional<Operation> taken = archiver_.take_operation(lane);
    if (!taken) continue;
    const auto perform = [this, lane, operation = std::make_shared<Operation>(*std::move(taken))] {
      const auto result = std::make_shared<Result>(operations_.perform(lane, std::move(*operation)));
      (void)archiver_thread_.submit([this, lane, result] {  // it fails only when the process stops
        const bool was_archiving = archiver_.is_archiving();
        archiver_.finish(now(), lane, std::move(*result));
        if (was_archiving && !archiver_.is_archiving()) archiver_.check_invariants();
        follow_archiver();
      });
    };
    const bool is_submitted = (lane == LaneId::Archive ? archive_lane_ : snapshot_lane_).submit(perform);
    CHASQUI_ASSERT(is_submitted, "a lane has one operation at a time");
  }
  if (version_ != archiver_.version()) {
    version_ = archiver_.version();
    if (std::map<ShardId, RaftIndex> floors = archiver_.log_floors(); floors != floors_) {
      floors_ = std::move(floors);
      for (const auto& [node, store] : server_.stores)
        store->log().retain_from(floors_, map_shard_of(store->format().shards));
    }
    log_report(archiver_.report());
    {
      const std::lock_guard lock(mutex_);
      report_ = archiver_.report();
    }
    if (progress_ != archiver_.progress()) server_.set_progress(progress_.emplace(archiver_.progress()));
  }
  const std::lock_guard lock(mutex_);
  is_archiving_ = archiver_.is_archiving();
  if (!is_archiving_) idle_.notify_all();
}

void ContinuousBackup::log_report(const Report& report) {
  using logging::Level;
  if (report.hold) {  // It has its own warning.
    logged_failures_ = report.failures;
    return;
  }
  const MonoTime time = mono_now();
  const bool is_of_archive = !report.archive_error.ok();
  const absl::Status& error = is_of_archive ? report.archive_error : report.snapshot_error;
  if (std::exchange(logged_failures_, report.failures) != report.failures && !error.ok() &&
      next_failure_warning_ <= time) {
    next_failure_warning_ = time + between_warnings;
    has_warned_ = true;
    logging::log(Level::Warn, "the backup has failed and will be retried",
                 {{"job", is_of_archive ? "archive" : "snapshot"}, {"reason", std_view(error.message())}});
  }
  if (const std::uint64_t before = std::exchange(logged_gaps_, report.gaps); before != report.gaps)
    logging::log(Level::Warn, "the backup archive has a gap, so a new snapshot follows",
                 {{"gaps", report.gaps - before}});

  std::vector<Holdback> holdbacks = report.holdbacks(time);
  const std::string point = report.point.time_ms ? format_time(*report.point.time_ms) : "none";
  if (holdbacks.empty() && report.has_surveyed && std::exchange(has_warned_, false))
    logging::log(Level::Info, "the backup is current again", {{"recovery_point", point}});
  // A failure has its own line, and the first backup takes its time.
  std::erase_if(holdbacks, [&](const Holdback& one) {
    return one.reason == Holdback::Reason::NoSnapshot || (one.reason == Holdback::Reason::Destination && !error.ok());
  });
  if (holdbacks.empty()) {
    next_holdback_warning_ = MonoTime::never();
    return;
  }
  // After a restart, a shard is late for a round. A lost object is reported immediately.
  const bool is_loss = std::ranges::any_of(holdbacks, &Holdback::needs_snapshot);
  const Duration grace = seconds(is_loss ? 0 : 2 * static_cast<std::int64_t>(config_.backup_archive_interval_s));
  if (next_holdback_warning_ == MonoTime::never()) next_holdback_warning_ = time + grace;
  if (time < next_holdback_warning_) return;
  next_holdback_warning_ = time + between_warnings;
  has_warned_ = true;
  for (const std::string& reason : backup::describe(holdbacks))
    logging::log(Level::Warn, "the backup's recovery point is held back",
                 {{"recovery_point", point}, {"reason", reason}});
}

Report ContinuousBackup::report() const {
  const std::lock_guard lock(mutex_);
  Report report = report_;
  report.point.holdbacks = report.holdbacks(mono_now());
  return report;
}

OtherBackups ContinuousBackup::other_backups() const {
  const std::lock_guard lock(mutex_);
  return report_.other_backups;
}

// Without a recovery point, everything is at risk. The uptime stands for that, so a new cluster has time for its first.
// A node that cannot read the destination gets no such time: its restart must not clear the alert.
std::int64_t ContinuousBackup::age_ms(const Report& report) const {
  const Now time = now();
  if (report.point.time_ms) return std::max<std::int64_t>(time.wall.ms - *report.point.time_ms, 0);
  const bool is_unreadable = !report.has_surveyed && !report.point.holdbacks.empty();
  return is_unreadable ? time.wall.ms : (time.mono - started_).ns / 1'000'000;
}

boost::json::object ContinuousBackup::describe() const {
  const Report current = report();
  const std::int64_t age = age_ms(current);
  boost::json::object described;
  add_json(current.point, described);
  if (current.point.time_ms) described["recovery_point_age_ms"] = age;
  const auto interval_ms = static_cast<std::int64_t>(config_.backup_archive_interval_s) * 1'000;
  described["is_late"] = age > std::max<std::int64_t>(60'000, intervals_until_late * interval_ms);
  return described;
}

void ContinuousBackup::add_stats(boost::json::object& stats) const {
  const Report current = report();
  stats["backup"] = describe();
  stats["backup_recovery_point_ms"] = current.point.time_ms.value_or(0);
  stats["backup_archive_age_ms"] = age_ms(current);
  if (current.has_surveyed || (!current.archive_error.ok() && !current.awaits_lease))
    stats["backup_age_ms"] = std::max<std::int64_t>(now().wall.ms - current.newest_backup_ms, 0);
  stats["backup_interval_ms"] = config_.backup_snapshot_interval_h * 3'600'000;
  stats["backup_bytes"] = operations_.bytes();
  stats["backup_problems"] = {
      {"failure", current.failures}, {"gap", current.gaps}, {"lost_file", operations_.lost_files()}};
  boost::json::object& counts = stats["backup_holdbacks"].emplace_object();
  for (std::size_t reason = 0; reason < reason_names.size(); ++reason) {
    counts[reason_names.at(reason)] =
        std::ranges::count(current.point.holdbacks, static_cast<Holdback::Reason>(reason), &Holdback::reason);
  }
}

}  // namespace chasqui::backup
