#include "runtime/commands/recovery_report.h"

#include <algorithm>
#include <boost/json.hpp>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/restore/participant.h"
#include "runtime/base/status_macros.h"
#include "runtime/commands/recovery_backup.h"

namespace chasqui::restore {
namespace {

// Unless `is_exact`, the positions of the replicas are unknown.
void report_losses(Job& job, const exchange::Losses& losses, bool is_exact) {
  job.print(absl::StrCat("nodes that are declared lost and removed: ", absl::StrJoin(losses.lost_processes(), ", ")));
  for (const std::uint64_t node : losses.readmitted())
    job.warn(absl::StrCat("node ", node, " had been removed, and naming it as a survivor makes it a member again"));
  boost::json::array at_risk;
  std::map<std::string, std::uint64_t> shards_by_origin;
  for (const exchange::Losses::Shard& shard : losses.shards()) {
    const std::string origin = shard.process() == 0 ? "the backup" : absl::StrCat("node ", shard.process());
    ++shards_by_origin[origin];
    boost::json::object described{{"shard", shard.shard()}, {"source", origin}};
    if (is_exact || shard.process() == 0) described["last_index"] = shard.last_index();
    at_risk.push_back(std::move(described));
  }
  for (const auto& [origin, count] : shards_by_origin) {
    job.print(absl::StrCat(
        count, " of ", losses.shard_count(), " shards have lost their majority and continue from ", origin,
        ": messages, revocations and deletions that had not reached it are lost, even if they were acknowledged"));
  }
  job.result["lost_nodes"] = boost::json::array(losses.lost_processes().begin(), losses.lost_processes().end());
  job.result["shards_at_risk"] = std::move(at_risk);
  job.result["dry_run"] = job.args.is_dry_run;
}

absl::StatusOr<exchange::Report::Shard> foresee_end(const RecoveryBackup& backup, ShardId id,
                                                    const Assignment::Shard& shard, bool is_exact) {
  const bool has_replica = static_cast<bool>(shard.source.last.index);
  const bool needs_backup = !has_replica || (is_exact && !shard.has_majority);
  CHASQUI_ASSIGN(archived, needs_backup ? backup.end_of(id, shard.source.applied) : LogPosition());
  if (!has_replica && !archived.index && !shard.may_be_empty) return no_surviving_replica(id);
  exchange::Report::Shard end;
  end.set_is_from_backup(archived > shard.source.last);
  end.set_index(std::max(archived, shard.source.last).index.value());
  return end;
}

}  // namespace

void warn_if_unfounded(Job& job, std::span<const SurvivorDirectory> directories) {
  const auto is_unfounded = [](const SurvivorDirectory& one) { return identity::is_unfounded(one.record.identity()); };
  if (directories.front().config.peers.size() <= 1 || !std::ranges::all_of(directories, is_unfounded)) return;
  job.warn(
      directories.back().path +
      " has started empty, and has never met all other nodes. Unless the cluster is new, this recovers none of its "
      "accounts and messages: use a node that has its data, or restore the backup");
}

absl::Status preview_recovery(Job& job, std::span<const SurvivorDirectory> directories) {
  const SurvivorDirectory& first = directories.front();
  const auto is_open = [](const SurvivorDirectory& one) { return !one.stores.empty(); };
  const bool is_exact = job.args.survivors.size() <= 1 && std::ranges::all_of(directories, is_open);
  std::map<ProcessId, exchange::Survey> surveys;
  for (const SurvivorDirectory& one : directories)
    surveys[one.plan.process] = is_exact ? one.survey : one.assume_survey(one.plan.process);
  for (const std::uint64_t other : job.args.survivors)
    surveys.try_emplace(ProcessId(other), first.assume_survey(ProcessId(other)));
  CHASQUI_ASSIGN(situation, combine_surveys(surveys, first.format.shards));
  CHASQUI_ASSIGN(takeover, plan_takeover(job, first, situation));
  CHASQUI_TRY(takeover.check_is_only_successor());
  CHASQUI_TRY(takeover.check_others_are_stopped());
  CHASQUI_ASSIGN(backup, RecoveryBackup::open(job, directories, situation));
  CHASQUI_ASSIGN(assignment, assign_shards(situation, backup.cells()));
  std::map<ShardId, exchange::Report::Shard> ends;
  for (const auto& [id, shard] : assignment.shards) {
    CHASQUI_ASSIGN(end, foresee_end(backup, id, shard, is_exact));
    ends[id] = std::move(end);
  }
  report_losses(job, losses_of(situation, assignment, ends), is_exact);
  if (!is_exact && backup.source) job.print("a shard continues from the backup instead if that is further ahead");
  return absl::OkStatus();
}

void report_recovery(Job& job, const exchange::Summary& result) {
  report_losses(job, result.losses(), true);
  for (const exchange::Losses::Shard& dropped : result.losses().differing()) {
    job.warn(absl::StrCat("the replica of shard ", dropped.shard(), " on node ", dropped.process(),
                          " differed from the verified one, and is copied again: check that node's disk"));
  }
  for (const exchange::Losses::MovedCell& moved : result.losses().moved_cells())
    warn_of_moved_cell(job, CellId(moved.cell()), moved.old_region(), moved.new_region());
  report_reapplied(job, HistoryEpoch(result.epoch()), counts_in(result));
  job.result["survivors"] = boost::json::array(result.losses().survivors().begin(), result.losses().survivors().end());
  job.result["single_copies"] = result.losses().single_copies();
}

}  // namespace chasqui::restore
