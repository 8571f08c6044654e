#include "runtime/commands/recovery_backup.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "runtime/backup/binding.h"
#include "runtime/backup/hold_file.h"
#include "runtime/base/status_macros.h"

namespace chasqui::restore {
namespace {

// A node that has joined with a token needs no --config, but the backup may have messages that it lacks.
absl::Status check_backup_is_named(const Job& job, const SurvivorDirectory& directory) {
  CHASQUI_ASSIGN(destination, backup::last_destination(directory.path));
  if (!job.args.location.url.empty() || destination.empty()) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(
      "nothing was changed, because ", directory.path, " was backed up to ", destination,
      ", which can have newer messages. Pass the server's --config, or --from, or --no-backup to lose them"));
}

// Whether the survivor has continued without the newer entries of the archive with this claim.
bool has_abandoned(const SurvivorDirectory& directory, const identity::Claim& claim) {
  const backup::HoldFile holds(directory.path, backup::last_destination(directory.path).value_or(""),
                               directory.format.store);
  return holds.accepted().contains(claim.token());
}

std::vector<HistoryEpoch> continued_epochs(const Situation& situation) {
  std::vector<HistoryEpoch> epochs{situation.epoch};
  for (const identity::Identity::Ancestor& ancestor : situation.identity.ancestors()) {
    if (ancestor.is_continued()) epochs.emplace_back(std::max(ancestor.epoch(), 1U));
  }
  return epochs;
}

}  // namespace

// The checks use the destination of the running cluster, even if the data comes from a copy or from no backup at all.
absl::StatusOr<Takeover> plan_takeover(Job& job, const SurvivorDirectory& directory, const Situation& situation,
                                       const std::string& attempt) {
  Takeover::Plan plan{
      std::nullopt, backup::history_name(situation.epoch, directory.format.cluster), situation.identity, {}};
  for (const ProcessId process : situation.survivors) plan.kept_nodes.insert(process.value());
  plan.discarded = others_of(directory.plan.process, situation.map, directory.config);
  std::erase_if(plan.discarded, [&situation](const PeerProcess& other) {
    return other.is_removed || situation.survivors.contains(other.process);
  });
  if (plan.discarded.empty()) {
    return absl::FailedPreconditionError(
        "every shard has a majority, because the cluster has no nodes but the named ones: start chasquid");
  }
  plan.is_recovery = true;
  plan.attempts = situation.attempts;
  if (!attempt.empty()) plan.attempts.insert(attempt);
  plan.replaces_attempts = !job.args.survivors.empty();
  auto root = probe_destination(backup::location_of(directory.config), plan.history, situation.identity);
  if (!root.ok() && !job.args.ignores_backup)
    root = probe_destination(job.args.location, plan.history, situation.identity);
  if (root.ok()) {
    plan.root = *std::move(root);
  } else if (attempt.empty()) {
    job.notice(absl::StrCat("without the backup (", root.status().message(),
                            "), this command cannot detect a node behind a network partition, or a recovery on "
                            "another machine. Recover only once, and name all survivors"));
  }
  return Takeover(job, std::move(plan));
}

absl::StatusOr<RecoveryBackup> RecoveryBackup::open(Job& job, std::span<const SurvivorDirectory> directories,
                                                    const Situation& situation) {
  RecoveryBackup found;
  if (job.args.ignores_backup) return found;
  for (const SurvivorDirectory& directory : directories) CHASQUI_TRY(check_backup_is_named(job, directory));
  const backup::Location& location = job.args.location;
  if (location.url.empty()) return found;
  CHASQUI_ASSIGN(root, job.open_root(location));
  found.root = std::make_unique<backup::Repository>(root);
  absl::Status first_error;
  const absl::StatusOr<std::vector<std::string>> names = root.histories();
  for (const HistoryEpoch epoch : continued_epochs(situation)) {
    const std::string name = backup::history_name(epoch, directories.front().format.cluster);
    const auto history = root.open_history(name);
    auto source = history.ok() ? Source::open(job, *history, {}) : history.status();
    first_error.Update(source.status());
    if (names.ok() && std::ranges::count(*names, name) == 0) continue;  // no server has started in that epoch
    if (absl::IsNotFound(source.status()) || absl::IsFailedPrecondition(history.status())) continue;
    if (!source.ok()) break;
    CHASQUI_ASSIGN(owner, backup::read_owner(*history));
    if (const absl::Status own = identity::check_storage(situation.identity, owner); owner.claim && !own.ok()) {
      return absl::FailedPreconditionError(absl::StrCat("cannot use the backup in ", location.url, ": ", own.message(),
                                                        ". Pass this cluster's with --from, or pass --no-backup"));
    }
    const auto abandons = [&owner](const SurvivorDirectory& one) { return has_abandoned(one, *owner.claim); };
    if (owner.claim && std::ranges::any_of(directories, abandons)) {
      job.warn("the backup is not used, because `chasqui cluster accept-data-loss` has abandoned its history");
      return found;
    }
    found.source = std::make_unique<Source>(*std::move(source));
    found.is_of_ancestor = epoch != situation.epoch;
    if (found.is_of_ancestor) {
      job.warn(
          "the cluster has no complete backup since its last recovery, so a shard without a replica continues from "
          "the backup before that");
    }
    return found;
  }
  return absl::FailedPreconditionError(
      absl::StrCat(first_error.message(), ". Pass --no-backup to recover without the backup"));
}

std::vector<state::Cell> RecoveryBackup::cells() const {
  return source ? source->cells().all() : std::vector<state::Cell>();
}

absl::StatusOr<LogPosition> RecoveryBackup::end_of(ShardId shard, RaftIndex applied) const {
  if (!source || !source->cells().contains(shard) || (is_of_ancestor && applied)) return LogPosition();
  return source->reach(shard, applied);
}

}  // namespace chasqui::restore
