// `backup restore --parallel`: one node's part (docs/decisions/0033-restore-offline.md).
//
// A node restores the shards that it will lead, reconciles them with the other nodes, and uploads them. It then
// downloads every shard of which it holds a replica, so all replicas begin with the same bytes.
#include <algorithm>
#include <boost/json.hpp>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/restore/reconciliation.h"
#include "net/build_version.h"
#include "runtime/backup/writer.h"
#include "runtime/base/status_macros.h"
#include "runtime/process/store_layout.h"
#include "runtime/restore/exchange.h"
#include "runtime/restore/restore_steps.h"

namespace chasqui::restore {
namespace {

using exchange::Summary;

std::string describe_request(const Job& job, const Request& request) {
  std::string text = absl::StrCat(build_version(), " ", request.history, " ", request.point.time_ms, " ",
                                  request.point.backup, " ", job.args.skips_deletions);
  for (const Member& member : request.target.members)
    absl::StrAppend(&text, " ", member.node.value(), ",", member.zone, ",", member.region);
  for (const std::string& region : request.target.plans.begin()->second.region_names)
    absl::StrAppend(&text, " ", region);
  for (const state::Cell& cell : request.source.cells().all())
    absl::StrAppend(&text, " ", cell.number(), ",", cell.shards(), ",", cell.is_closed());
  return text;
}

void add_counts(const Reapplied& counts, Summary& summary) {
  summary.set_devices(summary.devices() + counts.devices);
  summary.set_passwords(summary.passwords() + counts.passwords);
  summary.set_blocks(summary.blocks() + counts.blocks);
  summary.set_group_restrictions(summary.group_restrictions() + counts.group_changes);
  summary.set_deletions(summary.deletions() + counts.deletions);
}

Reapplied counts_in(const Summary& summary) {
  return {summary.devices(), summary.passwords(), summary.blocks(), summary.group_restrictions(), summary.deletions()};
}

class ParallelRestore {
 public:
  ParallelRestore(Job& job, const Request& request, Exchange& exchange)
      : job_(job),
        request_(request),
        exchange_(exchange),
        directory_(request.target.plans.begin()->first),
        plan_(request.target.plans.begin()->second),
        placement_(restored_map(request, HistoryEpoch(1), nullptr), request.target.members, cells().first_count()),
        owners_(cells().shard_end()) {
    for (const ShardId shard : cells().shards())
      owners_[shard.value()] = process_of(placement_.replicas_of(shard).front());
  }

  absl::Status run() {
    for (;;) {
      CHASQUI_ASSIGN(result, exchange_.result());
      if (result) return write_stores(*result);
      if (const absl::Status status = restore_own_shards(); !absl::IsAborted(status)) CHASQUI_TRY(status);
    }
  }

 private:
  [[nodiscard]] const wire::Cells& cells() const { return request_.source.cells(); }

  absl::StatusOr<std::vector<std::string>> copy_files(const State& state) {
    return for_each_file(job_, state,
                         [this](const backup::FileRef& file) { return request_.source.copy_file(file, directory_); });
  }

  // The restore must contain all that any node has found in the backup, which may have grown since this node read it.
  // Returns true if it had to read the backup again.
  absl::StatusOr<bool> begin_run() {
    CHASQUI_TRY(exchange_.begin_run());
    CHASQUI_ASSIGN(coverages, exchange_.coverages());
    point_ms_ = 0;
    for (const auto& [process, coverage] : coverages) point_ms_ = std::max(point_ms_, coverage.point_ms);
    const auto find_newer = [&] {
      const Coverage own = request_.source.coverage();
      return std::ranges::find_if(coverages, [&own](const auto& other) { return !own.includes(other.second); });
    };
    if (find_newer() == coverages.end()) return false;
    CHASQUI_TRY(request_.source.refresh());
    const auto newer = find_newer();
    if (newer == coverages.end()) return true;
    return absl::FailedPreconditionError(absl::StrCat(
        "--from ", job_.args.location.url, " lacks changes that node ", newer->first.value(),
        " has found in its backup: use the same backup on all nodes, and not an older copy. If the backup has lost "
        "files since that node started, run the command again there too"));
  }

  // Nothing has been changed yet, so another run can use the loaded shards, unless the backup has grown.
  absl::StatusOr<Summary> agree(const Summary& loaded) {
    for (;;) {
      absl::StatusOr<Summary> agreed = exchange_.agree(loaded, std::bind_front(plan_history, std::cref(request_)));
      if (!absl::IsAborted(agreed.status())) return agreed;
      CHASQUI_ASSIGN(result, exchange_.result());
      if (result) return agreed;
      CHASQUI_ASSIGN(has_grown, begin_run());
      if (has_grown) return agreed;
    }
  }

  absl::StatusOr<Reapplied> reconcile(const State& state, const Plan& plan) {
    Reconciliation own(state, plan,
                       [this](ShardId to, const Update& update) { exchange_.send(owners_.at(to.value()), update); });
    for (int round = 0; round < Reconciliation::rounds; ++round) {
      own.run_round();
      const absl::Status status = exchange_.end_round(std::bind_front(&Reconciliation::receive, &own));
      if (absl::IsAborted(status)) job_.notice("a node has started again, so this node reloads its shards");
      CHASQUI_TRY(status);
    }
    return own.finish();
  }

  absl::Status restore_own_shards() {
    CHASQUI_TRY(begin_run().status());
    WorkStores work(request_, [this](ShardId shard) { return owners_.at(shard.value()) == plan_.process; });
    CHASQUI_ASSIGN(loaded, work.load(job_));
    const State& state = work.restored->state();
    CHASQUI_ASSIGN(lost_files, copy_files(state));
    CHASQUI_ASSIGN(agreed, agree(loaded));
    agreed.set_recovery_point_ms(point_ms_);
    const Plan plan = work.plan(job_, agreed, lost_files);
    CHASQUI_ASSIGN(counts, reconcile(state, plan));
    if (cells().has_added() && !state.is_elsewhere(ShardId(0)))
      install_map(state, restored_map(request_, plan.epoch, nullptr));
    CHASQUI_TRY(job_.for_each_shard("uploading", state.own_shards(), [&](ShardId shard) {
      return backup::write_rows(exchange_.folder(), exchange_.run(), work.restored->node().store(), shard,
                                job_.progress());
    }));
    Summary own;
    add_counts(counts, own);
    return exchange_.publish(own, [total = agreed](const std::vector<Summary>& all) mutable {
      for (const Summary& part : all) add_counts(counts_in(part), total);
      return total;
    });
  }

  absl::Status write_store(std::size_t place, std::uint64_t run) {
    const NodeId node = plan_.nodes[place];
    CHASQUI_ASSIGN(store, NewStore::create(store_directory_in(directory_, place), cells(), request_.target.cluster,
                                           [&](ShardId shard) { return placement_.holds(node, shard); }));
    CHASQUI_TRY(job_.for_each_shard("writing a store", store->state().own_shards(), [&](ShardId shard) {
      return store->load(shard, [&](const backup::RowSink& sink) {
        return backup::read_rows(exchange_.folder(), run, shard, job_.progress(), sink);
      });
    }));
    CHASQUI_ASSIGN(lost_files, copy_files(store->state()));
    if (!lost_files.empty()) {
      return absl::UnavailableError(absl::StrCat(
          "this node cannot read ", lost_files.size(),
          " attachments that another node has read from the backup: check that --from names the same backup"));
    }
    return store->finish(placement_, node);
  }

  absl::Status write_stores(const Summary& result) {
    const HistoryEpoch epoch(result.epoch());
    backup::RecoveryPoint point{std::nullopt, request_.source.recovery_point().holdbacks};
    if (result.recovery_point_ms() != 0) point.time_ms = result.recovery_point_ms();
    job_.report_point(point, "", job_.result);
    report_loaded(job_, request_, result);
    CHASQUI_TRY(write_memories(request_, restored_map(request_, epoch, &job_)));
    report_reapplied(job_, epoch, counts_in(result));
    for (std::size_t place = 0; place < plan_.nodes.size(); ++place) CHASQUI_TRY(write_store(place, result.run()));
    return exchange_.finish();
  }

  Job& job_;
  const Request& request_;
  Exchange& exchange_;
  const std::string& directory_;
  const ClusterPlan& plan_;
  const meta::Placement placement_;
  std::vector<ProcessId> owners_;  // by shard
  std::int64_t point_ms_ = 0;      // the recovery point of the current run
};

}  // namespace

absl::Status restore_in_parallel(Job& job, const Request& request, bool resumes) {
  backup::Location location = job.args.location;
  location.url = job.args.parallel;
  CHASQUI_ASSIGN(root, job.open_root(location));
  const std::string folder = "restore-" + absl::BytesToHexString(request.target.cluster);
  std::set<ProcessId> all;
  for (const Member& member : request.target.members) all.emplace(member.domain);
  Exchange exchange(job, root.folder(folder), request.target.plans.begin()->second.process, std::move(all),
                    describe_request(job, request));
  CHASQUI_TRY(exchange.enter(resumes, request.source.coverage()));
  CHASQUI_TRY(ParallelRestore(job, request, exchange).run());
  const std::string path = absl::StrCat(location.url, location.url.ends_with('/') ? "" : "/", folder);
  job.result["exchange"] = path;
  job.print(absl::StrCat("all nodes are restored. When they have started, delete ", path));
  return absl::OkStatus();
}

}  // namespace chasqui::restore
