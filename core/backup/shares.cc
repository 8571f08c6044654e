#include "core/backup/shares.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"

namespace chasqui::backup {
namespace {

constexpr char reports_folder[] = "checks/";
constexpr Duration progress_stored_every = seconds(60);

bool describes(const format::ShareReport& report, const Backup& backup) {
  return report.backup() == backup.id && report.started_ms() == backup.started_ms;
}

bool has_checked(const format::ShareReport& report, ShardId shard) {
  return std::ranges::count(report.shards(), shard.value(), &format::ShareReport::Shard::number) > 0;
}

}  // namespace

Job read_share_reports(Lane& lane, const Backup& backup, ShareReports& reports) {
  CHASQUI_AWAIT(listed, lane.list(reports_folder));
  std::vector<std::string> paths;
  for (const std::string& name : listed.names) {
    if (leading_number(name) == backup.id) paths.push_back(reports_folder + name);
  }
  if (paths.empty()) co_return absl::OkStatus();
  CHASQUI_AWAIT(got, lane.get(paths));
  for (const absl::StatusOr<std::string>& content : got.contents) {
    format::ShareReport report;
    if (content.ok() && report.ParseFromString(*content) && describes(report, backup)) reports[report.node()] = report;
  }
  co_return absl::OkStatus();
}

Job remove_older_share_reports(Lane& lane, std::uint64_t backup) {
  CHASQUI_AWAIT(listed, lane.list(reports_folder));
  for (const std::string& name : listed.names) {
    if (leading_number(name) >= backup) continue;
    RemoveObject remove{reports_folder + name};
    CHASQUI_AWAIT(removed, lane.perform(remove));
  }
  co_return absl::OkStatus();
}

bool is_reported(const ShareReports& reports, ShardId shard) {
  return std::ranges::any_of(reports, [shard](const auto& report) { return has_checked(report.second, shard); });
}

Verifier::Skipped intact_shares(const ShareReports& reports, std::int64_t since_ms) {
  Verifier::Skipped skipped;
  std::set<ShardId> faulty;
  for (const auto& [node, report] : reports) {
    for (const std::uint32_t shard : report.intact_snapshots()) skipped.snapshots.emplace(shard);
    if (report.checked_ms() == 0 || report.checked_ms() < since_ms) continue;
    if (report.is_archive_intact()) skipped.writers.insert(node);
    for (const format::ShareReport::Shard& shard : report.shards()) {
      skipped.file_objects[ShardId(shard.number())] = shard.file_objects();
      if (!shard.is_intact()) faulty.emplace(shard.number());
    }
  }
  for (const ShardId shard : faulty) skipped.file_objects.erase(shard);
  return skipped;
}

Job ShareCheck::run(const Backup& backup, Layout layout, const std::set<ShardId>& shards,
                    const std::set<ShardId>& led) {
  if (!describes(report_, backup)) {
    report_.Clear();
    report_.set_backup(backup.id);
    report_.set_started_ms(backup.started_ms);
    report_.set_node(settings_.node);
    faulty_snapshots_.clear();
    check_at_ = {};
  }
  // The coordinator waits for the leader of each shard that no report covers, so a new leader does not wait its turn.
  const bool has_new_shard = std::ranges::any_of(led, [this](ShardId shard) { return !has_checked(report_, shard); });
  if (lane_.now().mono >= check_at_ || (has_new_shard && !backup.is_verified)) {
    bool is_done = true;
    if (!backup.is_verified) CHASQUI_AWAIT_JOB(read_snapshots(backup, led, is_done));
    if (is_done) CHASQUI_AWAIT_JOB(check_presence(layout, shards, led));
  }
  if (!is_stored_) CHASQUI_AWAIT_JOB(store());
  co_return absl::OkStatus();
}

// A snapshot that any report calls intact is not read again, so a restart or a new leader repeats little.
Job ShareCheck::read_snapshots(const Backup& backup, const std::set<ShardId>& led, bool& is_done) {
  ShareReports reports;
  CHASQUI_AWAIT_JOB(read_share_reports(lane_, backup, reports));
  const std::set<ShardId> intact = intact_shares(reports, 0).snapshots;
  if (report_.intact_snapshots().empty() && reports.contains(settings_.node))
    *report_.mutable_intact_snapshots() = reports.at(settings_.node).intact_snapshots();
  const MonoTime pause_at = lane_.now().mono + progress_stored_every;
  for (const ShardId shard : led) {
    const bool is_read = std::ranges::count(report_.intact_snapshots(), shard.value()) > 0;
    if (is_read || intact.contains(shard) || faulty_snapshots_.contains(shard)) continue;
    is_done = lane_.now().mono < pause_at;
    if (!is_done) break;
    ReadObjects batch{{ReadSnapshot{backup.id, shard, true}}};
    CHASQUI_AWAIT(read, lane_.perform(batch));
    if (read.readings.at(0).fault) {
      faulty_snapshots_.insert(shard);  // The coordinator reads it again, and records the damage.
    } else {
      report_.add_intact_snapshots(static_cast<std::uint32_t>(shard.value()));
      is_stored_ = false;
    }
  }
  co_return absl::OkStatus();
}

Job ShareCheck::check_presence(Layout layout, const std::set<ShardId>& shards, const std::set<ShardId>& led) {
  Verifier::Options options{{layout, settings_.file_name}, report_.backup(), false, false, intact_objects_};
  options.only_writer = settings_.node;
  for (const ShardId shard : shards) {
    if (!led.contains(shard)) options.skipped.file_objects[shard] = 0;
  }
  const WallTime began = lane_.now().wall;
  Verifier verifier(lane_, std::move(options));
  CHASQUI_AWAIT_JOB(verifier.inspect());
  intact_objects_ = verifier.intact_objects();
  report_.set_checked_ms(began.ms);
  report_.set_is_archive_intact(verifier.findings().has_backup && !verifier.findings().has_faulty_object);
  report_.clear_shards();
  for (const ShardId shard : led) {
    format::ShareReport::Shard& checked = *report_.add_shards();
    checked.set_number(static_cast<std::uint32_t>(shard.value()));
    const std::optional<std::uint64_t> file_objects = verifier.intact_file_objects(shard);
    checked.set_is_intact(file_objects.has_value());
    checked.set_file_objects(file_objects.value_or(0));
  }
  is_stored_ = false;
  check_at_ = lane_.now().mono + settings_.verify_interval;
  co_return absl::OkStatus();
}

Job ShareCheck::store() {
  PutObject put{absl::StrCat(reports_folder, report_.backup(), "-", settings_.node), report_.SerializeAsString()};
  CHASQUI_AWAIT(stored, lane_.perform(put));
  is_stored_ = true;
  co_return absl::OkStatus();
}

void ShareCheck::check_invariants() const {
  CHASQUI_ASSERT(report_.shards().empty() || report_.checked_ms() != 0, "only a finished check covers shards");
  CHASQUI_ASSERT(std::cmp_less_equal(report_.intact_snapshots_size(), shard_ids_max), "a snapshot is listed once");
}

}  // namespace chasqui::backup
