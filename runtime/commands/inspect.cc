// `backup list`, `backup verify` and `backup prune`.
#include <boost/json.hpp>
#include <set>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "net/clock.h"
#include "runtime/backup/object_operations.h"
#include "runtime/backup/verifier.h"
#include "runtime/base/status_macros.h"
#include "runtime/commands/job.h"

namespace chasqui::restore {
namespace {

absl::StatusOr<boost::json::object> describe_history(Job& job, const backup::Repository& root,
                                                     const std::string& name) {
  CHASQUI_ASSIGN(history, root.open_history(name));
  CHASQUI_ASSIGN(inventory, backup::survey_restorable(history));
  const auto epoch = static_cast<std::int64_t>(backup::leading_number(name));
  job.print(
      absl::StrCat("history ", name, epoch > 1 ? ", restored or recovered at " + format_time(epoch * 1'000) : ""));
  boost::json::array listed;
  for (const backup::Backup& backup : inventory.backups) {
    const char* state = backup.is_verified ? "verified" : backup.is_complete ? "complete" : "incomplete";
    listed.push_back(boost::json::object{{"id", backup.id},
                                         {"time", format_time(backup.started_ms)},
                                         {"state", state},
                                         {"size_bytes", backup.size_bytes}});
    job.print(absl::StrCat("  backup ", backup.id, "  ", format_time(backup.started_ms), "  ", state,
                           backup.is_complete ? absl::StrCat("  ", backup.size_bytes, " bytes") : ""));
  }
  boost::json::object described{{"name", name}, {"backups", std::move(listed)}};
  const backup::RecoveryPoint point = backup::recovery_point(inventory, now().wall);
  if (point.time_ms && !inventory.writers.empty()) {  // scripts read these; `recovery_point` also covers single backups
    described["archived_until"] = format_time(*point.time_ms);
    job.print("  all shards are archived until " + format_time(*point.time_ms));
  }
  job.report_point(point, "  ", described);
  for (const backup::Fault& fault : inventory.faults) job.warn(std::string(history.damaged(fault).message()));
  return described;
}

}  // namespace

absl::Status run_list(Job& job) {
  CHASQUI_ASSIGN(root, job.open_root(job.args.location));
  CHASQUI_ASSIGN(names, root.histories());
  boost::json::array histories;
  for (const std::string& name : names) {
    if (!job.args.history.empty() && name != job.args.history) continue;
    CHASQUI_ASSIGN(history, describe_history(job, root, name));
    histories.push_back(std::move(history));
  }
  if (histories.empty()) job.print("there are no backups");
  job.result["histories"] = std::move(histories);
  return absl::OkStatus();
}

absl::Status run_verify(Job& job) {
  CHASQUI_ASSIGN(history, job.open_history());
  CHASQUI_ASSIGN(catalog, backup::run_survey(history, {}));
  CHASQUI_ASSIGN(backup, job.choose_backup(catalog.backups));
  job.result["backup"] = backup.id;
  job.result["verified"] = false;
  job.begin_step("verifying");
  CHASQUI_ASSIGN(found, backup::verify_backup(history, {backup.id, true, true, 4, job.progress()}));
  for (const auto& [shard, gap] : found.gaps) job.report_gap(shard, gap);
  for (const std::string& hash : found.lost_files)
    job.warn(
        absl::StrCat("the backup lacks the attachment ", absl::BytesToHexString(hash), ": the server did not have it"));
  std::set<std::string> harmless;  // a bundle is named once for each of its shards
  for (const absl::Status& damage : found.other_damage) harmless.emplace(damage.message());
  for (const std::string& damage : harmless) job.warn(damage);
  found.recorded.Update(backup::set_verified(history, backup, found.damage.ok()));
  if (!found.recorded.ok()) job.warn(absl::StrCat("the result cannot be recorded: ", found.recorded.message()));
  job.result["verified"] = found.damage.ok();
  if (found.damage.ok())
    job.print(absl::StrCat("backup ", backup.id, " of ", format_time(backup.started_ms), " is intact"));
  // Without the record, a survey would not see the damage.
  if (found.damage.ok() || found.recorded.ok()) {
    CHASQUI_ASSIGN(inventory, backup::survey_restorable(history));
    job.report_point(backup::recovery_point(inventory, now().wall), "", job.result);
  }
  return found.damage;
}

absl::Status run_prune(Job& job) {
  CHASQUI_ASSIGN(history, job.open_history());
  CHASQUI_ASSIGN(catalog, backup::run_survey(history, {}));
  const std::vector<backup::Backup>& backups = catalog.backups;
  const std::uint64_t oldest =
      backup::oldest_needed(backups, now().wall.ms, static_cast<std::int64_t>(job.args.keep_days) * 86'400'000);
  CHASQUI_ASSIGN(objects, backup::prune(history, oldest, job.args.is_dry_run));
  boost::json::array removed;
  for (const backup::Backup& backup : backups) {
    if (backup.id >= oldest) break;
    removed.emplace_back(backup.id);
    job.print(absl::StrCat(job.args.is_dry_run ? "would remove" : "removed", " backup ", backup.id, " of ",
                           format_time(backup.started_ms)));
  }
  if (removed.empty())
    job.print("no backup can be removed: that takes a newer verified backup from before the retention period");
  job.result = {{"removed", std::move(removed)}, {"objects", objects}, {"dry_run", job.args.is_dry_run}};
  return absl::OkStatus();
}

}  // namespace chasqui::restore
