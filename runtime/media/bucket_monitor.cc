#include "runtime/media/bucket_monitor.h"

#include <algorithm>
#include <chrono>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "core/base/text.h"
#include "core/media/shares.h"
#include "net/clock.h"
#include "runtime/base/logging.h"
#include "runtime/base/status_macros.h"
#include "runtime/media/bucket_probe.h"

namespace chasqui {
namespace {

constexpr std::chrono::seconds bucket_probed_every{15};
constexpr std::chrono::seconds bucket_retried_after{3};  // S3Store refuses all calls for 2 s after a failure.
constexpr Duration bucket_written_every = seconds(3'600);
constexpr std::uint64_t audit_interval_ms_max = 3'600'000;
constexpr std::uint64_t verification_read_bytes = 1 << 30;

// The text can quote the store, and must fit into a node report.
std::string reportable(absl::string_view message) {
  std::string shown(message.substr(0, 1'000));
  std::ranges::replace_if(shown, [](char c) { return !absl::ascii_isprint(static_cast<unsigned char>(c)); }, '?');
  return shown;
}

}  // namespace

BucketMonitor::BucketMonitor(const Config& config, const FileStore& files, const FileRows& rows,
                             ObjectAudit::Owner owner, std::function<bool()> is_admitted,
                             std::function<void()> on_change)
    : config_(config),
      files_(files),
      is_admitted_(std::move(is_admitted)),
      on_change_(std::move(on_change)),
      throttle_(config.limits.scrub_bytes_per_s),
      audit_(files, rows, std::move(owner)),
      prober_([this] { run_probes(); }),
      auditor_([this] { run_audits(); }) {}

void BucketMonitor::stop() {
  {
    const std::lock_guard lock(report_mutex_);
    throttle_.cancel();
  }
  if (prober_.joinable()) prober_.join();
  if (auditor_.joinable()) auditor_.join();
}

BucketMonitor::Report BucketMonitor::report() const {
  const std::lock_guard lock(report_mutex_);
  return report_;
}

void BucketMonitor::change(const std::function<void(Report&)>& edit) {
  const std::lock_guard lock(report_mutex_);
  const std::string before = report_.SerializeAsString();
  edit(report_);
  if (throttle_.cancelled() || report_.SerializeAsString() == before) return;
  const bool has_problem = !report_.failure().empty() || !report_.direct_url_problem().empty() || report_.lost() > 0;
  files_.objects->set_health(has_problem           ? BucketHealth::Failing
                             : report_.is_probed() ? BucketHealth::Working
                                                   : BucketHealth::Unknown);
  on_change_();
}

// Only a second failure in a row is reported.
void BucketMonitor::run_probes() {
  for (std::uint64_t failures = 0;;) {
    const absl::Status status = probe();
    if (absl::IsCancelled(status)) return;
    if (absl::IsAborted(status) &&
        (!is_admitted_() ||
         files_.objects->store().awaits_lease())) {  // The bucket responds, and probe() has already paused.
      failures = 0;
      change([](Report& report) {
        report.clear_is_probed();
        report.clear_failure();
      });
      continue;
    }
    failures = status.ok() ? 0 : failures + 1;
    if (failures != 1) {
      change([&](Report& report) {
        report.set_is_probed(true);
        report.set_failure(reportable(status.message()));
      });
    }
    const bool is_new_failure = failures > 0 && failures < 10;
    if (!throttle_.sleep(is_new_failure ? bucket_retried_after : bucket_probed_every)) return;
  }
}

// No node sees a client's upload fail, so with direct transfers the probe also writes. The sweep of abandoned uploads
// removes an object that it leaves behind.
absl::Status BucketMonitor::probe() {
  ObjectStore& store = files_.objects->store();
  const std::string prefix = files_.direct->staging_name(ShardId(), "");
  CHASQUI_TRY(store.list(prefix, "").status());
  // A node that has just started needs a few requests to check that the folder is its own.
  for (int waits = 0; waits < 300 && absl::IsAborted(store.write_permit()); ++waits) {
    if (!throttle_.sleep(std::chrono::milliseconds(50))) return absl::CancelledError("the server is shutting down");
  }
  CHASQUI_TRY(store.write_permit());
  const std::uint64_t failures = files_.objects->counts().failures;
  if (!config_.direct_transfers || (failures == failures_seen_ && mono_now() < next_write_probe_))
    return absl::OkStatus();

  const BucketProbe found = probe_bucket(config_, store, prefix);
  if (found.store.ok() || found.needs_md5) {
    if (found.needs_md5 && !files_.direct->needs_md5()) {
      logging::log(logging::Level::Info,
                   "the bucket requires Content-MD5: allow that header in its CORS rule. Clients of version 0.2.0 "
                   "upload through the nodes");
    }
    files_.direct->set_needs_md5(found.needs_md5);
  }
  CHASQUI_TRY(found.store);
  if (!absl::IsUnavailable(found.direct_url))
    change([&](Report& report) { report.set_direct_url_problem(reportable(found.direct_url.message())); });
  failures_seen_ = failures;
  next_write_probe_ = mono_now() + (report().direct_url_problem().empty() ? bucket_written_every : seconds(60));
  return absl::OkStatus();
}

void BucketMonitor::publish_losses() {
  change([this](Report& report) {
    report.set_lost(audit_.lost());
    report.set_first_loss(reportable(audit_.first_loss()));
  });
}

void BucketMonitor::run_audits() {
  const Duration interval = limit_ms(std::min(config_.limits.file_sweep_ms, audit_interval_ms_max));
  const PayForBytes pay = [this](std::uint64_t bytes) { return throttle_.pay(bytes); };
  media::ShareTurns shares;
  for (MonoTime next_audit; throttle_.sleep(bucket_retried_after);) {
    const std::lock_guard lock(audit_mutex_);
    audit_.forget_unreferenced();
    absl::Status status;
    for (const std::string& hash : files_.objects->take_suspects()) status.Update(audit_.check_file(hash, pay));
    if (const Report probed = report(); probed.is_probed() && probed.failure().empty() && mono_now() >= next_audit) {
      status.Update(audit_.run_share(shares.take(now().wall, interval), pay));
      next_audit = mono_now() + interval;
    }
    publish_losses();
    if (status.ok() || absl::IsCancelled(status)) continue;
    ++files_.objects->counts().failures;
    logging::log(logging::Level::Warn, "cannot check the attachments in the object store",
                 {{"reason", std_view(status.message())}});
  }
}

BucketMonitor::Report BucketMonitor::verify(IoThrottle& throttle) {
  const std::lock_guard lock(audit_mutex_);
  const std::uint64_t repaired_before = files_.objects->counts().repaired;
  const auto run = [&] {
    return audit_.run(verification_read_bytes, [&](std::uint64_t bytes) { return throttle.pay(bytes); });
  };
  absl::Status status = run();
  if (absl::IsUnavailable(status) && throttle.sleep(bucket_retried_after)) status = run();
  publish_losses();
  change([&](Report& report) {
    Report::Verification& verification = *report.mutable_verification();
    verification.set_failure(reportable(status.message()));
    verification.set_listed(audit_.coverage().listed);
    verification.set_read(audit_.coverage().read);
    verification.set_repaired(files_.objects->counts().repaired - repaired_before);
  });
  return report();
}

}  // namespace chasqui
