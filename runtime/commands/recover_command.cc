// `cluster recover`: makes the stopped survivors a cluster of their own, in a new history epoch.
// The cluster keeps its ID, keys and addresses, so a lost node that returns reaches a survivor and is told to halt.
//
// With --survivors, the command plays one of them. Otherwise it plays all, each on a thread, through a local exchange.
#include <algorithm>
#include <atomic>
#include <boost/json.hpp>
#include <filesystem>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/number_list.h"
#include "core/meta/wishes.h"
#include "core/restore/survivor.h"
#include "net/build_version.h"
#include "net/clock.h"
#include "runtime/base/parallel.h"
#include "runtime/base/status_macros.h"
#include "runtime/commands/exchange_folder.h"
#include "runtime/commands/finished_restore.h"
#include "runtime/commands/recovery_report.h"
#include "runtime/commands/recovery_swap.h"
#include "runtime/commands/survivor_machine.h"

namespace chasqui::restore {
namespace {

using exchange::Summary;
using Directories = std::vector<SurvivorDirectory>;

bool meets_others(const Arguments& args) {
  return args.survivors.size() > 1;
}

absl::Status check_survivors(const Arguments& args, const SurvivorDirectory& own) {
  if (std::ranges::count(args.survivors, own.plan.process.value()) == 0) {
    return absl::InvalidArgumentError(absl::StrCat(own.path, " belongs to node ", own.plan.process.value(),
                                                   ", which --survivors does not name: add it, on all survivors"));
  }
  for (const std::uint64_t node : args.survivors) {
    if (meta::find_process(own.survey.map(), node) != nullptr) continue;
    return absl::InvalidArgumentError(
        absl::StrCat("--survivors names node ", node, ", which is not in this cluster: see `chasqui cluster status`"));
  }
  if (!meets_others(args) || !args.parallel.empty()) return absl::OkStatus();
  return absl::InvalidArgumentError(
      "the survivors meet in the backup's location, but none is known: pass the server's --config, or pass --parallel "
      "with a directory or bucket that all of them can write to");
}

absl::StatusOr<Directories> open_directories(Job& job, bool is_preview) {
  Directories directories;
  for (std::size_t i = 0; i < job.args.data_dirs.size(); ++i) {
    CHASQUI_TRY(check_can_recover(job.args.data_dirs[i]));
    CHASQUI_ASSIGN(directory, SurvivorDirectory::read(job.args, i));
    const auto clashes = [&own = directory](const SurvivorDirectory& other) {
      return other.plan.process == own.plan.process || other.format.cluster != own.format.cluster;
    };
    if (std::ranges::any_of(directories, clashes))
      return absl::InvalidArgumentError(directory.path + " must belong to another node of the same cluster");
    if (!job.args.survivors.empty()) CHASQUI_TRY(check_survivors(job.args, directory));
    if (!is_preview || !directory.is_running()) CHASQUI_TRY(directory.open_stores(job.args.data_dirs.size()));
    directories.push_back(std::move(directory));
  }
  warn_if_unfounded(job, directories);
  return directories;
}

// Returns the exchange, and its path. Attempts with different survivors share it, so that only one can succeed.
absl::StatusOr<std::pair<backup::Repository, std::string>> open_exchange(Job& job, const SurvivorDirectory& first,
                                                                         bool is_probed) {
  backup::Location location;
  std::string folder = local_exchange_name;
  if (meets_others(job.args)) {
    location = job.args.location;
    location.url = job.args.parallel;
    folder = absl::StrCat("recover-", absl::BytesToHexString(first.format.cluster), "-", first.epoch.value());
  } else {
    location.url = recovery_work_dir(first.path);
    std::filesystem::remove_all(location.url + "/" + folder);
    CHASQUI_TRY(storage::make_directory(location.url));
  }
  const absl::StatusOr<backup::Repository> root = job.open_root(location);
  absl::Status status = root.status();
  if (const std::string probe = absl::StrCat(folder, "-probe-", first.plan.process.value()); status.ok() && is_probed) {
    status = root->put(probe, "");
    if (status.ok()) status = root->remove(probe);
  }
  if (!status.ok()) {
    return absl::Status(status.code(),
                        absl::StrCat("the survivors cannot meet in ", location.url, ": ", status.message(),
                                     ". Pass --parallel with a directory or bucket that all can write to"));
  }
  return std::pair(root->folder(folder), absl::StrCat(location.url, location.url.ends_with('/') ? "" : "/", folder));
}

absl::Status play_survivor(Job& job, const SurvivorDirectory& own, const Directories& directories,
                           const ExchangeFolder& folder, const std::atomic<bool>& is_cancelled, Summary& result) {
  parallel::Settings settings;
  settings.self = own.plan.process;
  for (const SurvivorDirectory& one : directories) settings.all.insert(one.plan.process);
  for (const std::uint64_t node : job.args.survivors) settings.all.emplace(node);
  settings.request =
      absl::StrCat(build_version(), " ", absl::StrJoin(job.args.survivors, ","), " ", job.args.ignores_backup);
  settings.is_recovery = true;
  folder.complete(settings);
  SurvivorMachine machine(job, own, directories);
  parallel::Survivor survivor(std::move(settings), own.format.shards, machine, now().mono);
  while (const parallel::Operation* operation = survivor.operation()) {
    if (is_cancelled) return absl::OkStatus();  // The survivor that has failed reports why.
    parallel::Result done;
    const bool is_silent = !meets_others(job.args) && std::holds_alternative<parallel::ShowNotice>(*operation);
    if (!is_silent) done.status = folder.perform(*operation, done);
    survivor.finish(now().mono, std::move(done));
  }
  CHASQUI_TRY(survivor.outcome());
  result = survivor.result();
  return absl::OkStatus();
}

// Returns the published result, for which all of the job's data directories are prepared.
absl::StatusOr<Summary> prepare_stores(Job& job) {
  CHASQUI_ASSIGN(directories, open_directories(job, false));
  CHASQUI_ASSIGN(exchange, open_exchange(job, directories.front(), false));
  const ExchangeFolder folder(job, exchange.first);
  if (meets_others(job.args)) {
    job.result["exchange"] = exchange.second;
    job.notice("the survivors meet in " + exchange.second);
    CHASQUI_ASSIGN(entries, exchange.first.list("entered/"));
    if (entries.empty() && is_locked_for_recovery(directories.front().path)) {
      job.warn(
          "this node has prepared a recovery, but that folder has no trace of it. If the other survivors have finished "
          "and the folder was deleted, this node cannot follow them: end this command, and treat the node as lost");
    }
  }
  std::atomic<bool> is_cancelled{false};
  std::vector<Summary> results(directories.size());
  const auto play = [&, &all = directories](std::size_t i) {
    absl::Status status;
    try {
      status = play_survivor(job, all[i], all, folder, is_cancelled, results[i]);
    } catch (const std::filesystem::filesystem_error& error) {
      status = absl::InternalError(error.what());
    }
    if (!status.ok()) is_cancelled = true;
    return status;
  };
  absl::Status status = for_each_in_parallel(directories.size(), directories.size(), play);
  if (status.ok()) return results.front();
  const bool is_refused = absl::IsFailedPrecondition(status) || absl::IsAlreadyExists(status);
  for (const SurvivorDirectory& one : directories) {
    if (is_locked_for_recovery(one.path)) continue;
    std::filesystem::remove_all(recovery_work_dir(one.path));
    if (is_refused && one.survey.attempt().empty()) Takeover::forget_attempt({one.path});
  }
  if (!absl::IsAlreadyExists(status)) return status;
  return absl::FailedPreconditionError(absl::StrCat(
      status.message(), ", as ", exchange.second,
      " records. If one of them has started since, let this machine join them with an empty data directory. "
      "Otherwise, see \"Abandon a recovery\" in docs/operating/recovery.md"));
}

absl::Status preview(Job& job) {
  CHASQUI_ASSIGN(directories, open_directories(job, job.args.is_dry_run));
  if (meets_others(job.args)) CHASQUI_TRY(open_exchange(job, directories.front(), true).status());
  CHASQUI_TRY(preview_recovery(job, directories));
  if (!job.args.is_dry_run) {
    return absl::FailedPreconditionError(
        "nothing was changed. Make sure that the lost nodes are stopped and cannot restart, then pass "
        "--lost-nodes-are-stopped");
  }
  job.notice(absl::StrCat(
      "to recover, make sure that the lost nodes cannot restart, stop the survivors, and replace --dry-run with "
      "--lost-nodes-are-stopped",
      meets_others(job.args) ? ". Run that on " + number_list("node", job.args.survivors, 10) : ""));
  return absl::OkStatus();
}

void print_next_steps(Job& job, const exchange::Losses& losses) {
  if (losses.single_copies() > 0)
    job.print(absl::StrCat("shards that have only one replica for now: ", losses.single_copies(), " of ",
                           losses.shard_count()));
  if (losses.survivors().size() < 3) {
    job.print("recovered: start the survivors, then add nodes with `chasqui cluster invite`");
  } else {
    job.print("recovered: start the survivors. They then rebuild the missing replicas: see `chasqui cluster status`");
  }
  if (job.result.contains("exchange"))
    job.print(absl::StrCat("when `chasqui cluster verify` has passed with all survivors, delete ",
                           job.result.at("exchange").as_string().c_str()));
}

// Returns false if it has finished an earlier recovery with other survivors instead.
absl::StatusOr<bool> recover(Job& job) {
  CHASQUI_ASSIGN(result, find_swap(job));
  if (result) {
    job.result["resumed"] = true;
    job.print("resuming the interrupted recovery");
  } else {
    CHASQUI_ASSIGN(published, prepare_stores(job));
    result = std::move(published);
  }
  report_recovery(job, *result);
  CHASQUI_TRY(swap_stores(job, *result));
  const bool is_requested =
      job.args.survivors.empty() || std::ranges::equal(job.args.survivors, result->losses().survivors());
  if (is_requested && meets_others(job.args)) CHASQUI_TRY(record_finished_restore(job));
  CHASQUI_TRY(end_swap(job));
  if (is_requested) print_next_steps(job, result->losses());
  return is_requested;
}

absl::Status run(Job& job) {
  if (job.args.is_dry_run || !job.args.are_lost_nodes_stopped) return preview(job);
  if (meets_others(job.args) && report_finished_restore(job)) return absl::OkStatus();
  CHASQUI_ASSIGN(is_done, recover(job));
  if (is_done) return absl::OkStatus();
  job.print("that recovery had been decided before a survivor was left out, so a second one follows");
  return recover(job).status();
}

}  // namespace

absl::Status run_recover(Job& job) {
  if (!job.args.configs.empty() && job.args.configs.size() != job.args.data_dirs.size())
    return absl::InvalidArgumentError("pass one --config for each --data-dir, in the same order");
  if (!job.args.survivors.empty() && job.args.data_dirs.size() > 1)
    return absl::InvalidArgumentError(
        "with --survivors, pass only this node's --data-dir, and run the command on each");
  absl::Status status = run(job);
  for (const std::string& data_dir : job.args.data_dirs) {  // even a dry run may have opened the stores
    const bool is_in_use = absl::IsFailedPrecondition(storage::DirectoryLock::take(data_dir + "/store").status());
    if (std::filesystem::exists(data_dir + "/CLUSTER") && !is_in_use) adopt_owner(data_dir);
  }
  return status;
}

}  // namespace chasqui::restore
