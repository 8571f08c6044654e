// `backup restore`.
#include <boost/json.hpp>
#include <filesystem>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/time.h"
#include "core/meta/wishes.h"
#include "core/restore/recovery.h"
#include "net/clock.h"
#include "runtime/base/status_macros.h"
#include "runtime/cluster/peer_memory.h"
#include "runtime/config/cluster_plan.h"
#include "runtime/config/machine.h"
#include "runtime/process/store_layout.h"
#include "runtime/restore/restore_directories.h"
#include "runtime/restore/source.h"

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

struct Target {
  std::string cluster = storage::random_store_id();
  bool is_standalone = true;
  std::vector<Member> members;
  std::string certificates_note;             // what the nodes still need before they can start
  std::map<std::string, ClusterPlan> plans;  // by data directory
};

// A certificate names its cluster, and the restored cluster has a new name.
std::string note_on_certificates(const Config& config) {
  if (config.peer_certificate.empty()) return "";
  const absl::Status status = load_peer_tls(config).status();
  if (status.ok()) return "";
  const auto add_node = [](std::string* list, const PeerEntry& peer) { absl::StrAppend(list, peer.node); };
  return absl::StrCat("the nodes need certificates for the new cluster.id before they can start (", status.message(),
                      "). Create them with `chasqui cluster init-certs --cluster ", config.cluster_id, " --node ",
                      absl::StrJoin(config.peers, ",", add_node), " --out DIR`");
}

absl::StatusOr<Target> plan_target(const Arguments& args, ShardCount shards,
                                   const std::vector<std::string>& histories) {
  CHASQUI_ASSIGN(config, args.load_config(args.configs.empty() ? "" : args.configs.front()));
  const std::size_t processes = std::max<std::size_t>(config.peers.size(), 1);
  if (args.data_dirs.size() != processes) {
    return absl::InvalidArgumentError(absl::StrCat("expected ", processes, " --data-dir, but got ",
                                                   args.data_dirs.size(),
                                                   ": pass one for each entry of cluster.peers in --config"));
  }
  if (!args.configs.empty() && config.shards != 0 && config.shards != shards.value) {
    return absl::InvalidArgumentError(
        absl::StrCat("the backup has ", shards.value, " shards: set node.shards = ", shards.value));
  }
  Target target;
  if (!config.cluster_id.empty()) target.certificates_note = note_on_certificates(config);
  target.is_standalone = config.cluster_id.empty();
  for (std::size_t i = 0; i < processes; ++i) {
    if (!config.peers.empty()) config.node_id = config.peers[i].node;
    const ClusterPlan plan = plan_cluster(config, nodes_for(config, inspect_machine(args.data_dirs[i]), shards));
    target.cluster = plan.cluster.value_or(target.cluster);
    target.members =
        plan.members.empty() ? std::vector<Member>{{plan.nodes.front(), plan.process.value()}} : plan.members;
    const std::string directory = (fs::weakly_canonical(fs::absolute(args.data_dirs[i])) / "").parent_path();
    CHASQUI_TRY(RestoreDirectories::check(directory));
    if (!target.plans.emplace(directory, plan).second)
      return absl::InvalidArgumentError(absl::StrCat("--data-dir ", directory, " is given twice"));
  }
  const auto is_taken = [&](const std::string& name) { return name.ends_with(absl::BytesToHexString(target.cluster)); };
  if (std::ranges::any_of(histories, is_taken)) {
    return absl::InvalidArgumentError(absl::StrCat("cluster.id \"", config.cluster_id,
                                                   "\" belongs to a backed-up cluster: choose a new one, so that the "
                                                   "copy cannot disturb that cluster or its bucket"));
  }
  return target;
}

absl::Status restore_shards(Job& job, const Source& source, const RestorePoint& point, NewStore& all,
                            NewStore& latest) {
  const std::vector<ShardId> shards = source.cells().shards();
  std::vector<std::int64_t> complete_until(source.cells().shard_end(), INT64_MAX);
  CHASQUI_TRY(job.for_each_shard("restoring", shards, [&](ShardId shard) {
    CHASQUI_ASSIGN(until_ms, source.restore(all, shard));
    // An older backup that the operator has chosen is complete without the cell.
    if (point.backup == 0 || all.numbers(shard).applied_index() != 0) complete_until[shard.value()] = until_ms;
    return source.load_latest(latest, all, shard);
  }));
  const auto earliest = std::ranges::min_element(complete_until);
  job.result["complete_until"] = format_time(*earliest);
  if (point.time_ms == INT64_MAX || *earliest >= point.time_ms) return absl::OkStatus();
  const auto is_behind = [&](std::int64_t until_ms) { return until_ms < point.time_ms; };
  job.warn(absl::StrCat("the backup of ", std::ranges::count_if(complete_until, is_behind), " of ", shards.size(),
                        " shards does not reach ", format_time(point.time_ms), ". Shard ",
                        earliest - complete_until.begin(), " is complete only until ", format_time(*earliest),
                        ", and later messages may be missing"));
  return absl::OkStatus();
}

std::string describe_restore(const Arguments& args, const RestorePoint& point, std::int64_t last_change_ms) {
  std::string target = point.time_ms == INT64_MAX ? "the latest state" : format_time(point.time_ms);
  if (args.backup != 0) target = absl::StrCat("backup ", args.backup);
  return absl::StrCat("to ", target, args.skips_deletions ? ", with --skip-deletions" : "",
                      "; the last restored change was made at ", format_time(last_change_ms));
}

absl::Status build(Job& job, const backup::Repository& root, const Source& source, const RestorePoint& point,
                   const Target& target) {
  const wire::Cells& cells = source.cells();
  const std::string work = target.plans.begin()->first + "/work";
  CHASQUI_ASSIGN(all, NewStore::create(work + "/restored", cells, target.cluster));
  CHASQUI_ASSIGN(latest, NewStore::create(work + "/latest", cells, target.cluster));
  CHASQUI_TRY(restore_shards(job, source, point, *all, *latest));
  std::int64_t last_ms = 0;
  HistoryEpoch highest;
  for (const ShardId shard : cells.shards()) {
    last_ms = std::max(last_ms, all->numbers(shard).log_time_ms());
    highest = std::max(highest, HistoryEpoch(all->numbers(shard).history_epoch()));
  }
  job.result["last_change"] = format_time(last_ms);
  job.print("the last restored change was made at " + format_time(last_ms));

  CHASQUI_ASSIGN(epoch, claim_epoch(&root, highest));
  state::ClusterMap map;  // a cluster without cells needs none
  if (cells.has_added()) {
    map = meta::next_version({}, target.members, target.plans.begin()->second.region_names);
    place_cells(job, cells, epoch, map);
  }
  const meta::Placement placement(map, target.members, cells.first_count());
  std::map<NodeId, std::string> data_dirs;
  std::map<NodeId, std::string> stores;
  for (const auto& [directory, plan] : target.plans) {
    for (std::size_t place = 0; place < plan.nodes.size(); ++place) {
      data_dirs[plan.nodes[place]] = directory;
      stores[plan.nodes[place]] = store_directory_in(directory, place);
    }
    if (target.is_standalone && !cells.has_added()) continue;
    CHASQUI_ASSIGN(memory, PeerMemory::open(directory));
    CHASQUI_TRY(memory.decide(plan.nodes.size(), plan.zones));
    if (cells.has_added()) CHASQUI_TRY(memory.keep_map(map.SerializeAsString()));
  }
  CHASQUI_ASSIGN(lost_files, for_each_file(job, all->state(), [&](const backup::FileRef& file) {
                   for (const NodeId node : placement.replicas_of(file.shard))
                     CHASQUI_TRY(source.copy_file(file, data_dirs.at(node)));
                   return absl::OkStatus();
                 }));
  const records::Audit entry = restore_entry("backup.restore", now().wall, describe_restore(job.args, point, last_ms));
  const Plan plan{epoch, &latest->state(), job.args.skips_deletions, lost_files, entry};
  report_reapplied(job, epoch, begin_new_history(all->state(), plan));
  if (cells.has_added()) install_map(all->state(), map);
  latest.reset();
  CHASQUI_TRY(distribute(job, std::move(all), placement, stores));
  fs::remove_all(work);
  return absl::OkStatus();
}

}  // namespace

absl::Status run_restore(Job& job) {
  CHASQUI_ASSIGN(point, restore_point_of(job.args));
  CHASQUI_ASSIGN(root, job.open_root(job.args.location));
  CHASQUI_ASSIGN(histories, root.histories());
  const bool lacks_marker =
      job.args.ignores_damage && !job.args.history.empty() && !std::ranges::binary_search(histories, job.args.history);
  if (lacks_marker) histories.push_back(job.args.history);
  CHASQUI_ASSIGN(name, lacks_marker ? absl::StatusOr<std::string>(job.args.history) : job.choose_history(root));
  CHASQUI_ASSIGN(history, lacks_marker ? absl::StatusOr<backup::Repository>(root.unmarked_history(name))
                                       : root.open_history(name));
  CHASQUI_ASSIGN(source, Source::open(job, history, point));
  CHASQUI_ASSIGN(target, plan_target(job.args, source.cells().first_count(), histories));
  job.result["shards"] = source.cells().shard_count();
  job.result["dry_run"] = job.args.is_dry_run;
  job.report_point(source.recovery_point(), "", job.result);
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

  std::vector<std::string> paths;
  for (const auto& [directory, plan] : target.plans) paths.push_back(directory);
  RestoreDirectories directories(paths);
  CHASQUI_ASSIGN(resumes, directories.begin(absl::StrCat(name, " ", point.time_ms, " ", point.backup)));
  job.result["resumed"] = resumes;
  if (resumes) job.print("resuming the interrupted restore");
  absl::Status status = job.args.location.is_s3() ? source.download_to(directories.downloads()) : absl::OkStatus();
  if (status.ok()) status = build(job, root, source, point, target);
  CHASQUI_TRY(directories.end(status));
  for (const auto& [directory, plan] : target.plans)
    job.print(absl::StrCat("restored node ", plan.process.value(), ": start chasquid on ", directory));
  return absl::OkStatus();
}

}  // namespace chasqui::restore
