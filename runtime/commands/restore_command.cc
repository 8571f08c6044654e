// `backup restore`.
#include <boost/json.hpp>
#include <filesystem>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/time.h"
#include "core/backup/data_check.h"
#include "core/restore/recovery.h"
#include "net/clock.h"
#include "runtime/backup/binding.h"
#include "runtime/backup/members.h"
#include "runtime/base/status_macros.h"
#include "runtime/commands/finished_restore.h"
#include "runtime/commands/restore_directories.h"
#include "runtime/commands/restore_steps.h"
#include "runtime/commands/restored_settings.h"
#include "runtime/commands/roster.h"
#include "runtime/commands/takeover.h"
#include "runtime/config/cluster_plan.h"
#include "runtime/config/machine.h"
#include "runtime/operations/store_layout.h"

namespace chasqui::restore {
namespace {

namespace fs = std::filesystem;

absl::StatusOr<RestorePoint> restore_point_of(const Arguments& args) {
  if (args.at.empty()) return RestorePoint{INT64_MAX, args.backup};
  std::string typed = absl::AsciiStrToUpper(absl::StripAsciiWhitespace(args.at));
  if (typed.ends_with("UTC")) typed.replace(typed.size() - 3, 3, "Z");
  if (typed.size() > 10 && typed[10] == 'T') typed[10] = ' ';
  for (const char* format : {"%Y-%m-%d %H:%M:%E*S %Ez", "%Y-%m-%d %H:%M %Ez"}) {
    absl::Time time;
    if (!absl::ParseTime(format, typed, &time, nullptr)) continue;
    if (absl::ToUnixMillis(time) <= now().wall.ms) return RestorePoint{absl::ToUnixMillis(time)};
    return absl::InvalidArgumentError(absl::StrCat(
        "--at ", args.at, " is in the future: check its time zone, or omit it to restore the latest state"));
  }
  return absl::InvalidArgumentError(absl::StrCat(
      "--at ", args.at, " is not a time with a time zone: use 2027-03-01T14:30:00Z or '2027-03-01 15:30 +01:00'"));
}

// A certificate names its cluster, and the restored cluster may have a new name.
std::string note_on_certificates(const Config& config) {
  if (config.peer_certificate.empty()) return "";
  const absl::Status status = load_peer_tls(config).status();
  if (status.ok()) return "";
  const auto add_node = [](std::string* list, const PeerEntry& peer) { absl::StrAppend(list, peer.node); };
  return absl::StrCat("the nodes need certificates for this cluster.id before they can start (", status.message(),
                      "). Create them with `chasqui cluster init-certs --cluster ", config.cluster_id, " --node ",
                      absl::StrJoin(config.peers, ",", add_node), " --out DIR`");
}

absl::Status check_layout(const Arguments& args, const Config& config, ShardCount shards) {
  const bool is_parallel = !args.parallel.empty();
  if (!args.address.empty()) CHASQUI_TRY(check_own_place(args, config));
  if (is_parallel && ((config.peers.size() < 2 && args.address.empty()) || args.data_dirs.size() != 1)) {
    return absl::InvalidArgumentError(
        "--nodes and --parallel restore one node of a cluster: pass one --data-dir, and either that node's --config "
        "with cluster.peers, or --nodes and its --address");
  }
  if (args.nodes != 0 && args.address.empty() && args.nodes != config.peers.size()) {
    return absl::InvalidArgumentError(absl::StrCat("--nodes is ", args.nodes, ", but cluster.peers lists ",
                                                   config.peers.size(), " nodes: correct one of them"));
  }
  const std::size_t processes = is_parallel ? 1 : std::max<std::size_t>(config.peers.size(), 1);
  if (args.data_dirs.size() != processes) {
    return absl::InvalidArgumentError(absl::StrCat("expected ", processes, " --data-dir, but got ",
                                                   args.data_dirs.size(),
                                                   ": pass one for each entry of cluster.peers in --config, or restore "
                                                   "each node on its own machine with --nodes or --parallel"));
  }
  if ((!args.configs.empty() || is_parallel) && config.shards != 0 && config.shards != shards.value) {
    return absl::InvalidArgumentError(
        absl::StrCat("the backup has ", shards.value, " shards: set node.shards = ", shards.value));
  }
  for (const std::string& directory : args.data_dirs) CHASQUI_TRY(RestoreDirectories::check(directory));
  return absl::OkStatus();
}

absl::StatusOr<Target> plan_target(Job& job, Config config, const wire::Cells& cells) {
  const Arguments& args = job.args;
  const ShardCount shards = cells.first_count();
  Target target;
  if (!args.address.empty() && !args.is_dry_run) {
    CHASQUI_ASSIGN(roster, gather_roster(job, cells, config));
    target.roster = std::move(roster);
  }
  if (!config.cluster_id.empty() && args.address.empty()) target.certificates_note = note_on_certificates(config);
  target.is_standalone = config.cluster_id.empty();
  for (std::size_t i = 0; i < args.data_dirs.size(); ++i) {
    if (!config.peers.empty() && args.parallel.empty()) config.node_id = config.peers[i].node;
    ClusterPlan plan = plan_cluster(config, nodes_for(config, inspect_machine(args.data_dirs[i]), shards));
    if (!target.roster.empty()) plan.zones.clear();  // as on a node that has joined
    target.cluster = plan.cluster.value_or(target.cluster);
    target.members =
        plan.members.empty() ? std::vector<Member>{{plan.nodes.front(), plan.process.value()}} : plan.members;
    const std::string directory = (fs::weakly_canonical(fs::absolute(args.data_dirs[i])) / "").parent_path();
    if (!target.plans.emplace(directory, plan).second)
      return absl::InvalidArgumentError(absl::StrCat("--data-dir ", directory, " is given twice"));
  }
  target.cluster_name = config.cluster_id;
  return target;
}

// A history that an older version has written names no owner.
absl::StatusOr<identity::Identity> read_parent(const backup::Repository& history, const std::string& name) {
  CHASQUI_ASSIGN(found, backup::read_owner(history));
  identity::Identity parent = found.claim.value_or(identity::Claim()).owner();
  if (const std::uint64_t epoch = backup::leading_number(name); epoch > 1)
    parent.set_epoch(static_cast<std::uint32_t>(epoch));
  return parent;
}

void warn_of_successors(Job& job, const backup::Repository& root, const std::vector<std::string>& histories,
                        const identity::Identity& parent) {
  if (parent.id().empty()) return;
  for (const std::string& other : histories) {
    const identity::Identity owner = read_parent(root.unchecked_history(other), other).value_or(identity::Identity());
    if (std::ranges::count(owner.ancestors(), parent.id(), &identity::Identity::Ancestor::id) == 0) continue;
    job.warn(absl::StrCat("the history ", other, " continues this one, and can have newer messages. Unless that was a ",
                          "rehearsal, restore with --history ", other));
  }
}

absl::Status check_exchange(Job& job) {
  backup::Location location = job.args.location;
  location.url = job.args.parallel;
  if (!location.is_s3() && !fs::is_directory(location.url)) {
    return absl::InvalidArgumentError(absl::StrCat(
        "--parallel ", location.url, " is not a directory: create it on a file system that all nodes share"));
  }
  CHASQUI_ASSIGN(root, job.open_root(location));
  return root.histories().status();
}

// A restore elsewhere is a copy. In a member's data directory, it replaces the cluster, because users will reach it.
Takeover::Plan plan_replacement(Job& job, const backup::NewestHeads& members, Takeover::Plan plan) {
  for (const auto& [node, head] : members) {
    for (const std::string& directory : job.args.data_dirs) {
      if (backup::is_same_place(backup::place_of_directory(directory), head.member())) plan.kept_nodes.insert(node);
    }
  }
  if (plan.kept_nodes.empty() && !job.args.is_rehearsal &&
      !backup::WriterWatch().observe(now(), members).unknown.empty())
    job.notice(
        "the original may still be running. For a test, pass --rehearsal, or the copy will send webhooks and push "
        "notifications");
  if (plan.kept_nodes.empty() || members.size() < 2) plan.root.reset();
  plan.is_restored_cluster = !job.args.parallel.empty() || job.args.data_dirs.size() > 1;
  return plan;
}

absl::Status configure_directories(Job& job, const SettingValues& settings) {
  for (const std::string& directory : job.args.data_dirs) {
    CHASQUI_TRY(install_settings(job, settings, directory));
    if (job.args.is_rehearsal)
      CHASQUI_TRY(
          storage::write_file(directory, rehearsal_file, "Delete this file to put the server into production.\n"));
  }
  return absl::OkStatus();
}

absl::Status restore_on_one_machine(Job& job, const Request& request) {
  const wire::Cells& cells = request.source.cells();
  WorkStores work(request, nullptr);
  CHASQUI_ASSIGN(loaded, work.load(job));
  CHASQUI_ASSIGN(agreed, plan_history(request, {loaded}));
  report_loaded(job, request, agreed);
  const state::ClusterMap map = restored_map(request, HistoryEpoch(agreed.epoch()), &job);
  CHASQUI_TRY(write_memories(request, map));
  const meta::Placement placement(map, request.target.members, cells.first_count());
  std::map<NodeId, std::string> data_dirs;
  std::map<NodeId, std::string> stores;
  for (const auto& [directory, plan] : request.target.plans) {
    for (std::size_t place = 0; place < plan.nodes.size(); ++place) {
      data_dirs[plan.nodes[place]] = directory;
      stores[plan.nodes[place]] = store_directory_in(directory, place);
    }
  }
  const State& state = work.restored->state();
  CHASQUI_ASSIGN(lost_files, for_each_file(job, state, [&](const backup::FileRef& file) {
                   for (const NodeId node : placement.replicas_of(file.shard))
                     CHASQUI_TRY(request.source.copy_file(file, data_dirs.at(node)));
                   return absl::OkStatus();
                 }));
  const Plan plan = work.plan(job, agreed, lost_files);
  report_reapplied(job, plan.epoch, begin_new_history(state, plan));
  if (cells.has_added()) install_map(state, map);
  work.latest.reset();
  CHASQUI_TRY(distribute(job, std::move(work.restored), placement, stores));
  return write_identities(job, request, storage::random_store_id(), plan.epoch);
}

}  // namespace

absl::Status run_restore(Job& job) {
  if (job.args.location.url.empty())
    return absl::InvalidArgumentError("--from is required, unless --config has a backup.destination");
  if (report_finished_restore(job)) return absl::OkStatus();
  CHASQUI_ASSIGN(point, restore_point_of(job.args));
  CHASQUI_ASSIGN(root, job.open_root(job.args.location));
  CHASQUI_ASSIGN(histories, root.histories());
  // The other nodes of a parallel restore may have started, and added their own history to the backup.
  const bool is_parallel = !job.args.parallel.empty();
  const std::string unfinished =
      is_parallel && job.args.history.empty() ? RestoreDirectories::unfinished_history(job.args.data_dirs.front()) : "";
  const bool lacks_marker =
      job.args.ignores_damage && !job.args.history.empty() && !std::ranges::binary_search(histories, job.args.history);
  if (lacks_marker) histories.push_back(job.args.history);
  absl::StatusOr<std::string> chosen = lacks_marker ? job.args.history : unfinished;
  if (!std::ranges::count(histories, *chosen)) chosen = job.choose_history(root);
  CHASQUI_ASSIGN(name, chosen);
  CHASQUI_ASSIGN(history, lacks_marker ? absl::StatusOr<backup::Repository>(root.unmarked_history(name))
                                       : root.open_history(name));
  CHASQUI_ASSIGN(source, Source::open(job, history, point));
  CHASQUI_ASSIGN(parent, read_parent(history, name));
  // No shared settings may be inherited here, neither from the configured data directory nor from an earlier attempt.
  CHASQUI_ASSIGN(config, job.args.load_config(job.args.configs.empty() ? "" : job.args.configs.front(),
                                              job.args.data_dirs.front() + "/work"));
  CHASQUI_TRY(check_layout(job.args, config, source.cells().first_count()));
  if (is_parallel) CHASQUI_TRY(check_exchange(job));
  CHASQUI_ASSIGN(heads, backup::read_newest_heads(history));
  const backup::NewestHeads members = backup::last_members(std::move(heads));
  CHASQUI_ASSIGN(settings, find_missing_settings(job, history, members, config));
  Takeover takeover(job, plan_replacement(job, members, {root, name, parent, {}}));
  CHASQUI_TRY(takeover.check_others_are_stopped());
  if (!job.args.is_rehearsal) CHASQUI_TRY(takeover.check_is_only_successor());
  CHASQUI_ASSIGN(target, plan_target(job, config, source.cells()));
  std::vector<std::string> paths;
  for (const auto& [directory, plan] : target.plans) paths.push_back(directory);
  RestoreDirectories directories(paths, name, absl::StrCat(point.time_ms, " ", point.backup, " ", target.cluster_name));
  const bool resumes = directories.resumes();
  if (!resumes) warn_of_successors(job, root, histories, parent);
  job.result["shards"] = source.cells().shard_count();
  job.result["dry_run"] = job.args.is_dry_run;
  if (!is_parallel || job.args.is_dry_run) job.report_point(source.recovery_point(), "", job.result);
  if (!target.certificates_note.empty()) job.warn(target.certificates_note);
  if (job.args.is_dry_run) {
    if (point.time_ms != INT64_MAX) job.print("the restore would end at " + format_time(point.time_ms));
    CHASQUI_TRY(source.check_known_damage());
    CHASQUI_TRY(job.for_each_shard("planning", source.cells().shards(),
                                   [&](ShardId shard) { return source.find_snapshot(shard, point).status(); }));
    job.print(absl::StrCat("all ", source.cells().shard_count(),
                           " shards have a snapshot for this restore, and the data directories are empty"));
    return absl::OkStatus();
  }

  CHASQUI_TRY(directories.begin());
  job.result["resumed"] = resumes;
  if (resumes) job.print("resuming the interrupted restore");
  const Request request{root, source, point, target, name, parent};
  absl::Status status = configure_directories(job, settings);
  // An object of the archive holds many shards, so a node of a parallel restore reads only parts of it.
  if (job.args.location.is_s3() && is_parallel) source.read_ahead();
  if (status.ok() && job.args.location.is_s3() && !is_parallel) status = source.download_to(directories.downloads());
  if (status.ok())
    status = is_parallel ? restore_in_parallel(job, request, resumes) : restore_on_one_machine(job, request);
  if (status.ok() && !job.args.is_rehearsal) status = takeover.announce();
  CHASQUI_TRY(directories.end(status));
  for (const auto& [directory, plan] : target.plans)
    job.print(absl::StrCat("restored node ", plan.process.value(), ": start chasquid on ", directory));
  if (target.plans.size() > 1)
    job.notice(
        "these directories belong together: move one to each node. Nodes from separate restores refuse each other");
  return absl::OkStatus();
}

}  // namespace chasqui::restore
