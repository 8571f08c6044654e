// `backup restore --parallel`: the I/O of one node's part. core/restore/participant.h makes the decisions.
#include <boost/json.hpp>
#include <optional>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/restore/participant.h"
#include "net/build_version.h"
#include "net/clock.h"
#include "runtime/backup/object_operations.h"
#include "runtime/backup/writer.h"
#include "runtime/base/status_macros.h"
#include "runtime/commands/exchange_folder.h"
#include "runtime/commands/finished_restore.h"
#include "runtime/commands/restore_steps.h"
#include "runtime/commands/roster.h"
#include "runtime/operations/store_layout.h"

namespace chasqui::restore {
namespace {

using exchange::Summary;
using parallel::Result;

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

class ParallelRestore {
 public:
  ParallelRestore(Job& job, const Request& request, backup::Repository exchange)
      : job_(job),
        request_(request),
        exchange_(std::move(exchange)),
        directory_(request.target.plans.begin()->first),
        plan_(request.target.plans.begin()->second),
        placement_(restored_map(request, HistoryEpoch(1), nullptr), request.target.members, cells().first_count()),
        owners_(cells().shard_end()) {
    for (const ShardId shard : cells().shards())
      owners_[shard.value()] = process_of(placement_.replicas_of(shard).front());
  }

  absl::Status run(bool resumes) {
    parallel::Participant participant(settings(resumes), now().mono);
    while (const parallel::Operation* operation = participant.operation()) {
      Result result;
      result.status = std::visit([&](const auto& kind) { return perform(kind, result); }, *operation);
      participant.finish(now().mono, std::move(result));
    }
    return participant.outcome();
  }

 private:
  [[nodiscard]] const wire::Cells& cells() const { return request_.source.cells(); }

  [[nodiscard]] parallel::Settings settings(bool resumes) {
    parallel::Settings settings;
    settings.self = plan_.process;
    for (const Member& member : request_.target.members) settings.all.emplace(member.domain);
    settings.owners = owners_;
    settings.request = describe_request(job_, request_);
    settings.source = job_.args.location.url;
    settings.coverage = request_.source.coverage();
    settings.resumes = resumes;
    folder_.complete(settings);
    return settings;
  }

  absl::StatusOr<std::vector<std::string>> copy_files(const State& state) {
    return for_each_file(job_, state,
                         [this](const backup::FileRef& file) { return request_.source.copy_file(file, directory_); });
  }

  template <class Operation>
  absl::Status perform(const Operation& operation, Result& result) {
    return folder_.perform(operation, result);
  }

  absl::Status perform(const parallel::SurveyBackup& /*survey*/, Result& result) {
    CHASQUI_TRY(request_.source.refresh());
    result.coverage = request_.source.coverage();
    return absl::OkStatus();
  }

  absl::Status perform(const parallel::LoadShards& /*load*/, Result& result) {
    work_.emplace(request_, [this](ShardId shard) { return owners_.at(shard.value()) == plan_.process; });
    CHASQUI_ASSIGN(loaded, work_->load(job_));
    result.summary = std::move(loaded);
    result.state = &work_->restored->state();
    CHASQUI_ASSIGN(lost_files, copy_files(*result.state));
    lost_files_ = std::move(lost_files);
    return absl::OkStatus();
  }

  absl::Status perform(const parallel::ClaimHistory& claim, Result& result) {
    CHASQUI_ASSIGN(epoch, claim_epoch(&request_.root, claim.highest));
    result.epoch = epoch;
    result.identity = storage::random_store_id();
    return absl::OkStatus();
  }

  absl::Status perform(const parallel::PreparePlan& prepare, Result& result) {
    result.plan = work_->plan(job_, prepare.agreed, lost_files_);
    return absl::OkStatus();
  }

  absl::Status perform(const parallel::UploadShards& upload, Result& /*result*/) {
    const State& state = work_->restored->state();
    if (request_.needs_map() && !state.is_elsewhere(ShardId(0)))
      install_map(state, restored_map(request_, HistoryEpoch(upload.agreed.epoch()), nullptr));
    const backup::Repository folder = exchange_.requiring(upload.required);
    return job_.for_each_shard("uploading", state.own_shards(), [&](ShardId shard) {
      return backup::write_rows(folder, upload.agreed.run(), work_->restored->node().store(), shard, job_.progress());
    });
  }

  absl::Status perform(const parallel::WriteStores& write, Result& /*result*/) {
    work_.reset();
    return write_stores(write.published);
  }

  absl::Status write_store(std::size_t place, std::uint64_t run) {
    const NodeId node = plan_.nodes[place];
    CHASQUI_ASSIGN(store, NewStore::create(store_directory_in(directory_, place), cells(), request_.target.cluster,
                                           [&](ShardId shard) { return placement_.holds(node, shard); }));
    CHASQUI_TRY(job_.for_each_shard("writing a store", store->state().own_shards(), [&](ShardId shard) {
      return store->load(shard, [&](const backup::RowSink& sink) {
        return backup::read_rows(exchange_, run, shard, job_.progress(), sink);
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
    return write_identities(job_, request_, result.identity(), epoch);
  }

  Job& job_;
  const Request& request_;
  const backup::Repository exchange_;
  const ExchangeFolder folder_{job_, exchange_};
  const std::string& directory_;
  const ClusterPlan& plan_;
  const meta::Placement placement_;
  std::vector<ProcessId> owners_;  // by shard
  std::optional<WorkStores> work_;
  std::vector<std::string> lost_files_;  // of the shards in `work_`
};

}  // namespace

absl::Status restore_in_parallel(Job& job, const Request& request, bool resumes) {
  backup::Location location = job.args.location;
  location.url = job.args.parallel;
  CHASQUI_ASSIGN(root, job.open_root(location));
  const std::string folder = "restore-" + absl::BytesToHexString(request.target.cluster);
  const std::string parent = location.url.ends_with('/') ? location.url : location.url + "/";
  const std::string path = parent + folder;
  const absl::Status status = ParallelRestore(job, request, root.folder(folder)).run(resumes);
  if (absl::IsFailedPrecondition(status)) {
    job.notice(absl::StrCat("to begin again on all nodes, stop their commands and delete only the folder ", path));
  } else if (!status.ok()) {
    job.notice("the exchange folder of this restore is " + path);
  }
  CHASQUI_TRY(status);
  job.result["exchange"] = path;
  CHASQUI_TRY(parallel::resumable(record_finished_restore(job)));
  job.print(absl::StrCat("all nodes are restored. When they have started, delete ", path,
                         request.target.roster.empty() ? "" : absl::StrCat(" and ", parent, roster_folder)));
  return absl::OkStatus();
}

}  // namespace chasqui::restore
