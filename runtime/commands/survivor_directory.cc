#include "runtime/commands/survivor_directory.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "core/identity/agreement.h"
#include "net/peer/joining.h"
#include "runtime/base/status_macros.h"
#include "runtime/cluster/identity_file.h"
#include "runtime/cluster/peer_memory.h"
#include "runtime/commands/takeover.h"
#include "runtime/operations/store_layout.h"

namespace chasqui::restore {
namespace {

absl::Status read_formats(const PeerMemory& memory, SurvivorDirectory& directory) {
  const std::map<NodeId, std::string> known = memory.stores();
  for (std::size_t place = 0; place < directory.plan.nodes.size(); ++place) {
    CHASQUI_ASSIGN(format, storage::read_format(store_directory_in(directory.path, place)));
    const NodeId node = directory.plan.nodes[place];
    if (known.contains(node) && known.at(node) != format.store) {
      return absl::InvalidArgumentError(
          absl::StrCat(directory.path, " is not the store of node ", directory.plan.process.value(),
                       ": pass each node's own --config with its --data-dir, in the same order"));
    }
    if (place == 0) directory.format = format;
  }
  return absl::OkStatus();
}

absl::Status read_record(SurvivorDirectory& directory) {
  const absl::StatusOr<identity::Record> stored = read_identity(directory.path);
  identity::Record& record = directory.record = stored.value_or(identity::Record());
  if (const absl::Status own = identity::check_process(record.identity(), directory.plan.process); !own.ok())
    return absl::InvalidArgumentError(absl::StrCat(directory.path, ": ", own.message()));
  const identity::Start start{directory.plan.process, directory.format.store, record.identity(), {}, !stored.ok()};
  *record.mutable_identity() = identity::Agreement(start).identity();
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<SurvivorDirectory> SurvivorDirectory::read(const Arguments& args, std::size_t number) {
  SurvivorDirectory directory;
  const std::string& path = directory.path = args.data_dirs.at(number);
  CHASQUI_ASSIGN(config, args.load_config(args.configs.empty() ? "" : args.configs.at(number)));
  directory.config = config;
  CHASQUI_ASSIGN(memory, PeerMemory::open(path));
  const absl::StatusOr<peer::Welcome> member = read_member(path);
  if (!absl::IsNotFound(member.status())) CHASQUI_TRY(member.status());
  state::ClusterMap map;
  if (memory.nodes_per_process() == 0 || !map.ParseFromString(memory.map())) {
    return absl::FailedPreconditionError(
        path +
        " is not the data directory of a cluster's node: mount its disk, or do not name this node as a survivor. For a "
        "standalone server, use `chasqui backup restore`");
  }
  if (!member.ok() && config.cluster_id.empty())
    return absl::InvalidArgumentError(absl::StrCat("pass the configuration of ", path, " with --config"));
  CHASQUI_ASSIGN(plan, member.ok() ? plan_member(config, *member) : plan_cluster(config, memory.nodes_per_process()));
  directory.plan = plan;
  CHASQUI_TRY(read_formats(memory, directory));
  CHASQUI_TRY(read_record(directory));
  directory.epoch = HistoryEpoch(std::max(directory.record.identity().epoch(), 1U));
  directory.survey.set_name(args.survivors.empty() ? path : absl::StrCat("node ", plan.process.value()));
  *directory.survey.mutable_map() = with_processes(std::move(map), plan.members, plan.region_names);
  directory.survey.set_identity(directory.record.identity().SerializeAsString());
  directory.survey.set_attempt(Takeover::read_attempt(path));
  return directory;
}

bool SurvivorDirectory::is_running() const {
  return absl::IsFailedPrecondition(storage::DirectoryLock::take(store_directory_in(path, 0)).status());
}

absl::Status SurvivorDirectory::open_stores(std::size_t directories) {
  for (std::size_t place = 0; place < plan.nodes.size(); ++place) {
    storage::NodeStore::Options options;
    options.directory = store_directory_in(path, place);
    options.shards = format.shards;
    options.cluster = plan.cluster;
    options.stores = directories * (2 * plan.nodes.size() + 1);  // with the checkpoints and the latest state
    options.compacts = false;
    options.disk.ballast_bytes_max = 0;
    CHASQUI_ASSIGN(node, storage::NodeStore::open(options));
    Store& store = stores.emplace_back(Store{std::move(node), {}});
    for (ReplicaImage& log : store.node->take_log()) {
      const absl::StatusOr<state::Shard> numbers = store.node->store().numbers(log.shard);
      if (!absl::IsNotFound(numbers.status())) CHASQUI_TRY(numbers.status());
      add_to_survey(plan.nodes[place], numbers.ok() ? std::optional(*numbers) : std::nullopt, log, format.shards,
                    survey);
      const ShardId shard = log.shard;
      store.logs[shard] = std::move(log);
    }
  }
  if (!survey.epochs().empty()) epoch = HistoryEpoch(survey.epochs(0));
  return absl::OkStatus();
}

std::size_t SurvivorDirectory::place_of(NodeId node) const {
  return static_cast<std::size_t>(std::ranges::find(plan.nodes, node) - plan.nodes.begin());
}

exchange::Survey SurvivorDirectory::assume_survey(ProcessId process) const {
  exchange::Survey assumed = survey;
  assumed.clear_replicas();
  if (assumed.epochs().empty()) assumed.add_epochs(static_cast<std::uint32_t>(epoch.value()));
  const meta::Placement placement(survey.map(), {}, format.shards);
  for (const ShardId shard : placement.cells().shards()) {
    for (const meta::Holder& holder : placement.holders_of(shard)) {
      if (holder.comes || process_of(holder.node) != process) continue;
      exchange::Survey::Replica& replica = *assumed.add_replicas();
      replica.set_shard(static_cast<std::uint32_t>(shard.value()));
      replica.set_node(holder.node.value());
      replica.set_last_index(1);
    }
  }
  return assumed;
}

}  // namespace chasqui::restore
