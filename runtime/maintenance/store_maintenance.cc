#include "runtime/maintenance/store_maintenance.h"

#include <boost/asio/post.hpp>

#include "core/base/text.h"
#include "net/clock.h"
#include "net/peer/checked_message.h"
#include "runtime/base/logging.h"
#include "storage/durable_file.h"
#include "storage/maintenance.h"
#include "storage/quarantine.h"

namespace chasqui {
namespace {

constexpr char maintenance_file[] = "MAINTENANCE";
// After a crash, the age of the saved clock counts as downtime, so this is well below clock_jump_ms_max.
constexpr Duration maintenance_saved_every = seconds(120);
constexpr Duration maintenance_watch_interval = seconds(5);
constexpr Duration maintenance_retry_after = seconds(3'600);
constexpr std::size_t saved_key_bytes_max = 512;  // A shortened key only repeats a little work.

state::Maintenance read_maintenance(const storage::NodeStore& store) {
  state::Maintenance record;
  const absl::StatusOr<std::string> bytes = storage::read_file(store.directory() + "/" + maintenance_file, 4'096);
  if (bytes.ok() && parse_with_checksum(*bytes, record)) return record;
  record.Clear();
  record.set_checked_ms(store.format().created_ms);
  record.set_purged_ms(store.format().created_ms);
  return record;
}

// A date in the future was written by a wrong clock.
bool is_job_due(std::int64_t last_ms, std::uint64_t interval_ms) {
  const std::int64_t age_ms = now().wall.ms - last_ms;
  return age_ms < -60'000 || age_ms >= limit_ms(interval_ms).ns / 1'000'000;
}

void log_store_damage(const absl::Status& damage, const std::string& action) {
  logging::log(logging::Level::Error, "the store is damaged",
               {{"reason", std_view(damage.message())}, {"action", action}, {"see", "docs/operating/durability.md"}});
}

// Repairs what can be repaired, and returns what the operator has to do.
std::string repair_and_advise(const storage::RocksDb& rocks, const absl::Status& damage) {
  const absl::Status repair = storage::repair_from_memory(rocks);
  if (!storage::is_repairable(damage)) {
    return "Check the disk. A cluster of three or more nodes rebuilds the store. On a standalone server, keep the data "
           "directory and restore a backup.";
  }
  if (repair.ok()) {
    return "The file was repaired from memory, and no data was lost. Check the disk. On a standalone server, take a "
           "backup, and then restart the server to clear this finding.";
  }
  return "Do not restart a standalone server, because only its memory has all data. Fix the following error, and run "
         "chasqui cluster verify again: " +
         std::string(repair.message());
}

}  // namespace

ClockRecord saved_clock(const storage::NodeStore& store) {
  const state::Maintenance record = read_maintenance(store);
  return {record.trusted_ms(), record.claimed_ms(), record.remaining_ms()};
}

StoreMaintenance::StoreMaintenance(boost::asio::io_context& io, const Limits& limits, storage::NodeStore& store,
                                   const Node& node, Owner owner)
    : io_(io),
      limits_(limits),
      store_(store),
      node_(node),
      owner_(std::move(owner)),
      record_(read_maintenance(store)),
      timer_(io),
      throttle_(limits.scrub_bytes_per_s) {}

// The first save is synchronous: after a crash without it, entries dated by a wrong clock would vouch for that clock.
void StoreMaintenance::start() {
  is_started_ = true;
  if (record_.trusted_ms() == 0) storage::write_file(store_.directory(), maintenance_file, serialize()).IgnoreError();
  wait(seconds(2));
  watch_files(maintenance_watch_interval);
}

// Writes to a deleted WAL succeed, but a crash loses them. This uses `writer_`, because a check can take hours.
void StoreMaintenance::watch_files(Duration delay) {
  const auto look = [this] {
    const absl::Status damage = storage::verify_presence(store_.rocks());
    if (!damage.ok()) log_store_damage(damage, repair_and_advise(store_.rocks(), damage));
    const bool is_intact = damage.ok() || storage::verify_presence(store_.rocks()).ok();
    boost::asio::post(io_, [this, is_damaged = !damage.ok(), is_intact] {
      if (is_damaged) owner_.input(DiskChecked{.is_store_damaged = true});
      watch_files(is_intact ? maintenance_watch_interval : seconds(60));
    });
  };
  watch_timer_.expires_after(std::chrono::nanoseconds(delay.ns));
  watch_timer_.async_wait([this, look](boost::system::error_code cancelled) {
    if (!cancelled && is_started_ && !writer_.submit(look)) watch_files(maintenance_watch_interval);
  });
}

void StoreMaintenance::stop() {
  throttle_.cancel();
  writer_.stop();
  if (std::exchange(is_started_, false))
    storage::write_file(store_.directory(), maintenance_file, serialize()).IgnoreError();
  worker_.stop();
  log_compactor_.stop();
}

std::string StoreMaintenance::serialize() {
  const ClockRecord clock = node_.watch(now()).clock;
  record_.set_trusted_ms(clock.trusted_ms);
  record_.set_claimed_ms(clock.claimed_ms);
  record_.set_remaining_ms(clock.remaining_ms);
  return with_checksum(record_);
}

// An outdated file is safe, and the store itself reports a full or failing disk.
void StoreMaintenance::save() {
  if (!is_started_) return;
  (void)writer_.submit(
      [this, bytes = serialize()] { storage::write_file(store_.directory(), maintenance_file, bytes).IgnoreError(); });
}

void StoreMaintenance::wait(Duration time) {
  timer_.expires_after(std::chrono::nanoseconds(time.ns));
  timer_.async_wait([this](boost::system::error_code cancelled) {
    if (cancelled) return;
    owner_.input(Tick{});  // an idle node looks at its clock only in a step
    save();
    start_due_job();
    const std::uint64_t shortest_ms =
        std::min({limits_.scrub_interval_ms, limits_.purge_interval_ms, limits_.clock_confirm_ms});
    wait(std::clamp(limit_ms(shortest_ms / 2), seconds(1), maintenance_saved_every));
  });
}

// A compaction that meets damage ends the process, so a damaged store is not purged.
void StoreMaintenance::start_due_job() {
  if (jobs_ > 0 || purge_began_ms_ != 0 || mono_now() < retry_at_ || node_.watch(now()).is_store_damaged) return;
  if (is_job_due(record_.purged_ms(), limits_.purge_interval_ms)) {
    purge_began_ms_ = now().wall.ms;
    owner_.input(TrimLogs{});
  } else if (is_job_due(record_.checked_ms(), limits_.scrub_interval_ms)) {
    check(false);
  }
}

void StoreMaintenance::run(std::function<absl::Status()> job, std::function<void(const absl::Status&)> done) {
  const auto finish = [this, done = std::move(done)](const absl::Status& status) {
    --jobs_;
    if (absl::IsDataLoss(status)) {
      record_.set_checked_ms(0);  // so that the damage is reported again after a restart
      record_.mutable_check()->Clear();
      record_.mutable_purge()->Clear();
    } else if (!status.ok()) {
      retry_at_ = mono_now() + std::min(maintenance_retry_after, limit_ms(limits_.purge_interval_ms));
      logging::log(logging::Level::Warn, "store maintenance did not finish", {{"reason", std_view(status.message())}});
    }
    done(status);
    save();
  };
  const bool is_queued = worker_.submit(
      [this, job = std::move(job), finish] { boost::asio::post(io_, [finish, status = job()] { finish(status); }); });
  if (is_queued) ++jobs_;  // there are at most three jobs, so only a stopped worker refuses one
}

// `ended_ms` is the date of the last complete job. An older version may have written it, and kept an outdated progress.
storage::Resumption StoreMaintenance::resume(state::MaintenanceProgress& progress, std::int64_t ended_ms,
                                             std::int64_t began_ms) {
  using Stage = storage::Progress::Stage;
  const bool is_valid = progress.began_ms() > ended_ms && progress.began_ms() <= began_ms &&
                        progress.stage() <= static_cast<std::uint32_t>(Stage::Purged);
  if (!is_valid) {
    progress.Clear();
    progress.set_began_ms(began_ms);
  }
  const auto reached = [this, &progress](const storage::Progress& now) {
    boost::asio::post(io_, [this, &progress, now] {
      progress.set_stage(static_cast<std::uint32_t>(now.stage));
      progress.set_key(now.key.substr(0, saved_key_bytes_max));
      save();
    });
  };
  return {{static_cast<Stage>(progress.stage()), progress.key()}, reached};
}

// Damage is reported even if it has been repaired, because the disk that caused it is still in use.
absl::Status StoreMaintenance::verify_files(const storage::Resumption& resumption) {
  absl::Status status = storage::verify_store_files(
      store_.rocks(), [this](std::uint64_t bytes) { return throttle_.pay(bytes); }, resumption);
  if (absl::IsDataLoss(status)) log_store_damage(status, repair_and_advise(store_.rocks(), status));
  return status;
}

void StoreMaintenance::check(bool is_requested) {
  const bool is_identity_intact = owner_.check_identity_files();
  const auto attachments = std::make_shared<AttachmentCheck>();
  // The operator who requests a check wants to know about all files as they are now.
  const storage::Resumption resumption =
      is_requested ? storage::Resumption() : resume(*record_.mutable_check(), record_.checked_ms(), now().wall.ms);
  const auto job = [this, is_requested, attachments, resumption] {
    if (is_requested) *attachments = owner_.check_attachments(throttle_);
    return verify_files(resumption);
  };
  run(job, [this, is_requested, is_identity_intact, attachments](const absl::Status& status) {
    if (status.ok()) record_.set_checked_ms(now().wall.ms);
    const bool is_complete =
        is_identity_intact && attachments->is_complete && (status.ok() || absl::IsDataLoss(status));
    owner_.input(DiskChecked{is_requested, is_complete, absl::IsDataLoss(status), attachments->bad_files});
  });
}

// The tables are purged even if one log could not be trimmed, so that one shard does not hold up the others.
void StoreMaintenance::logs_trimmed(const LogsTrimmed& trimmed) {
  owner_.check_identity_files();  // a purge counts as a check
  const storage::Resumption resumption = resume(*record_.mutable_purge(), record_.purged_ms(), purge_began_ms_);
  const auto job = [this, trimmed, resumption] {
    absl::Status status = verify_files(resumption);
    if (status.ok()) {
      status = storage::purge_deleted_values(
          store_.rocks(), throttle_.cancelled(), [this](std::uint64_t bytes) { return throttle_.pay(bytes); },
          resumption);
      if (absl::IsDataLoss(status)) log_store_damage(status, repair_and_advise(store_.rocks(), status));
    }
    return !status.ok() || trimmed.is_complete
               ? status
               : absl::UnavailableError("the log of a shard could not be trimmed; the purge will be repeated");
  };
  run(job, [this, trimmed](const absl::Status& status) {
    purge_began_ms_ = 0;
    const std::int64_t began_ms = record_.purge().began_ms();
    // After an incomplete trim, the repetition also purges what was deleted from the tables meanwhile.
    const bool is_purged = record_.purge().stage() == static_cast<std::uint32_t>(storage::Progress::Stage::Purged);
    if (is_purged && !absl::IsCancelled(status)) record_.mutable_purge()->Clear();
    if (absl::IsDataLoss(status)) owner_.input(DiskChecked{.is_store_damaged = true});
    if (!status.ok()) return;
    record_.set_purged_ms(began_ms);
    record_.set_checked_ms(now().wall.ms);
    logging::log(logging::Level::Info,
                 trimmed.has_retained
                     ? "deleted content was purged from the store, except from the log that another replica lacks"
                     : "deleted content was purged from the store",
                 {{"store", store_.directory()}});
  });
}

// If one is waiting already, it covers this request too. After a failure, the next purge does the work.
void StoreMaintenance::compact_log() {
  if (node_.watch(now()).is_store_damaged) return;
  (void)log_compactor_.submit([this] {
    const absl::Status status = storage::purge_dropped_entries(store_.rocks(), throttle_.cancelled());
    if (status.ok()) {
      logging::log(logging::Level::Info, "freed the disk space of dropped log entries",
                   {{"store", store_.directory()}});
    } else if (!absl::IsCancelled(status)) {
      logging::log(logging::Level::Warn, "store maintenance did not finish", {{"reason", std_view(status.message())}});
    }
  });
}

void StoreMaintenance::end_quarantine(bool may_erase) {
  const std::string& directory = store_.directory();
  run([&directory,
       may_erase] { return may_erase ? storage::erase_quarantined(directory) : storage::keep_quarantined(directory); },
      [](const absl::Status&) {});
}

}  // namespace chasqui
