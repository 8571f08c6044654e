#include "runtime/commands/restore_steps.h"

#include <algorithm>
#include <boost/json.hpp>
#include <filesystem>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/meta/wishes.h"
#include "core/restore/participant.h"
#include "net/clock.h"
#include "net/peer/joining.h"
#include "runtime/base/status_macros.h"
#include "runtime/cluster/identity_file.h"
#include "runtime/cluster/peer_memory.h"

namespace chasqui::restore {
namespace {

using exchange::Summary;

std::string describe_restore(const Arguments& args, const RestorePoint& point, std::int64_t last_change_ms) {
  std::string target = point.time_ms == INT64_MAX ? "the latest state" : format_time(point.time_ms);
  if (args.backup != 0) target = absl::StrCat("backup ", args.backup);
  return absl::StrCat("to ", target, args.skips_deletions ? ", with --skip-deletions" : "",
                      "; the last restored change was made at ", format_time(last_change_ms));
}

}  // namespace

WorkStores::WorkStores(const Request& request, std::function<bool(ShardId)> is_own)
    : request_(request), is_own_(std::move(is_own)), directory_(request.target.plans.begin()->first + "/work") {}

WorkStores::~WorkStores() {
  restored.reset();
  latest.reset();
  std::error_code ignored;
  std::filesystem::remove_all(directory_, ignored);
}

absl::StatusOr<Summary> WorkStores::load(Job& job) {
  const Source& source = request_.source;
  const RestorePoint& point = request_.point;
  for (auto [store, name] : {std::pair(&restored, "/restored"), std::pair(&latest, "/latest")}) {
    CHASQUI_ASSIGN(created, NewStore::create(directory_ + name, source.cells(), request_.target.cluster, is_own_));
    *store = std::move(created);
  }
  const std::vector<ShardId> shards = restored->state().own_shards();
  std::vector<Summary> loaded(shards.size());
  CHASQUI_TRY(job.for_each_shard("restoring", shards, [&](ShardId shard) {
    CHASQUI_ASSIGN(until_ms, source.restore(*restored, shard));
    const state::Shard numbers = restored->numbers(shard);
    Summary& summary = loaded[static_cast<std::size_t>(std::ranges::lower_bound(shards, shard) - shards.begin())];
    summary.set_highest_index(numbers.applied_index());
    summary.set_highest_epoch(numbers.history_epoch());
    summary.set_last_change_ms(numbers.log_time_ms());
    summary.set_earliest_shard(static_cast<std::uint32_t>(shard.value()));
    // An older backup that the operator has chosen is complete without the cell.
    summary.set_complete_until_ms(point.backup == 0 || numbers.applied_index() != 0 ? until_ms : INT64_MAX);
    summary.set_shards_behind(point.time_ms != INT64_MAX && summary.complete_until_ms() < point.time_ms ? 1 : 0);
    return source.load_latest(*latest, *restored, shard);
  }));
  return sum_of(loaded);
}

Plan WorkStores::plan(const Job& job, const Summary& agreed, std::vector<std::string> lost_files) const {
  const std::string detail = describe_restore(job.args, request_.point, agreed.last_change_ms());
  return {HistoryEpoch(agreed.epoch()),
          &latest->state(),
          job.args.skips_deletions,
          std::move(lost_files),
          restore_entry("backup.restore", now().wall, detail),
          false,
          agreed.highest_index()};
}

absl::StatusOr<Summary> plan_history(const Request& request, const std::vector<Summary>& loaded) {
  Summary agreed = sum_of(loaded);
  CHASQUI_ASSIGN(epoch, claim_epoch(&request.root, HistoryEpoch(agreed.highest_epoch())));
  agreed.set_epoch(epoch.value());
  return agreed;
}

void report_loaded(Job& job, const Request& request, const Summary& agreed) {
  job.result["complete_until"] = format_time(agreed.complete_until_ms());
  if (agreed.shards_behind() > 0) {
    job.warn(absl::StrCat("the backup of ", agreed.shards_behind(), " of ", request.source.cells().shard_count(),
                          " shards does not reach ", format_time(request.point.time_ms), ". Shard ",
                          agreed.earliest_shard(), " is complete only until ", format_time(agreed.complete_until_ms()),
                          ", and later messages may be missing"));
  }
  job.result["last_change"] = format_time(agreed.last_change_ms());
  job.print("the last restored change was made at " + format_time(agreed.last_change_ms()));
}

state::ClusterMap restored_map(const Request& request, HistoryEpoch epoch, Job* job) {
  const wire::Cells& cells = request.source.cells();
  if (!request.needs_map()) return {};
  state::ClusterMap map =
      meta::next_version({}, request.target.members, request.target.plans.begin()->second.region_names);
  for (int place = 0; const peer::Join& node : request.target.roster) {
    state::Process& process = *map.mutable_processes(place++);
    process.set_address(node.address());
    process.set_zone_name(node.zone());
    process.set_key(node.key());
  }
  if (job != nullptr) {
    place_cells(*job, cells, epoch, map);
  } else {
    (void)add_restored_cells(cells, epoch, map);
  }
  return map;
}

absl::Status write_identities(Job& job, const Request& request, const std::string& id, HistoryEpoch epoch) {
  identity::Record record;
  identity::Identity& restored = *record.mutable_identity() =
      identity::descend(request.parent, identity::Identity::RESTORED, id, epoch);
  // A cluster.id that was typed may be that of the original, or of another restore.
  if (!request.target.is_standalone && request.target.roster.empty()) restored.set_objects(id);
  for (const auto& [directory, plan] : request.target.plans)
    CHASQUI_TRY(write_rebuilt_identity(directory, plan.process, record));
  job.result["identity"] = absl::BytesToHexString(id);
  return absl::OkStatus();
}

absl::Status write_memories(const Request& request, const state::ClusterMap& map) {
  const bool has_map = request.needs_map();
  if (request.target.is_standalone && !has_map) return absl::OkStatus();
  for (const auto& [directory, plan] : request.target.plans) {
    CHASQUI_ASSIGN(memory, PeerMemory::open(directory));
    CHASQUI_TRY(memory.decide(plan.nodes.size(), plan.zones));
    if (has_map) CHASQUI_TRY(memory.keep_map(map.SerializeAsString()));
    if (request.target.roster.empty()) continue;
    peer::Welcome member;
    member.set_process(plan.process.value());
    member.set_cluster(request.target.cluster);
    member.set_shards(request.source.cells().first_count().value);
    member.set_nodes(static_cast<std::uint32_t>(plan.nodes.size()));
    member.set_address(request.target.roster.at(plan.process.value() - 1).address());
    member.set_map(map.SerializeAsString());
    CHASQUI_TRY(write_member(directory, member));
  }
  return absl::OkStatus();
}

}  // namespace chasqui::restore
