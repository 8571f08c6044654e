#include "core/restore/situation.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/levels.h"
#include "core/identity/identity.h"
#include "core/meta/wishes.h"
#include "core/replica/image.h"
#include "core/wire/map_delta.h"

namespace chasqui::restore {
namespace {

absl::Status combine_identities(const std::map<ProcessId, exchange::Survey>& surveys, identity::Identity& combined) {
  std::vector<std::pair<std::string, identity::Identity>> all;
  for (const auto& [process, survey] : surveys) {
    const identity::Identity& own =
        all.emplace_back(survey.name(), State::decode<identity::Identity>(survey.identity())).second;
    if (combined.id().empty()) {
      combined = own;
    } else if (!own.id().empty() && !identity::is_same_cluster(own, combined)) {
      return absl::FailedPreconditionError(
          survey.name() + " belongs to another cluster, restore or recovery than the nodes before it: leave it out");
    }
  }
  for (const auto& [name, own] : all) {
    if (identity::is_unfounded(own) && !combined.id().empty() && !identity::is_same_cluster(own, combined))
      return absl::FailedPreconditionError(name +
                                           " has started empty, and has none of the cluster's data: leave it out");
  }
  return absl::OkStatus();
}

std::ptrdiff_t rank_in(const std::vector<NodeId>& holders, NodeId node) {
  return std::ranges::find(holders, node) - holders.begin();
}

std::vector<NodeId> holders_in(const meta::Placement& placement, ShardId shard) {
  return placement.cells().contains(shard) ? placement.nodes_of(shard) : std::vector<NodeId>();
}

// The survivors' map may lack a cell that the backup has, or the end of its founding.
wire::Cells recovered_cells(const Situation& situation, const meta::Placement& placement,
                            const std::vector<state::Cell>& backup_cells) {
  wire::Cells cells = placement.cells().founded();
  cells.merge(backup_cells);
  const auto has_replica = [&situation](ShardId shard) { return situation.replicas.contains(shard); };
  for (state::Cell cell : placement.cells().all()) {
    const std::vector<ShardId> shards = placement.cells().shards_of(cell);
    if (cells.contains(shards.front()) || std::ranges::none_of(shards, has_replica)) continue;
    cell.set_is_founding(false);
    cells.put(cell);
  }
  return cells;
}

// Whether the survivors could elect the most advanced replica, which then has every committed entry. The map alone does
// not show that, because a node with a new disk does not vote until it has caught up.
bool could_elect(const Situation& situation, const meta::Placement& placement, ShardId shard) {
  const auto found = situation.replicas.find(shard);
  if (found == situation.replicas.end()) return placement.is_founding(shard);
  const std::vector<ReplicaId>& voters = found->second.front().voters;
  const auto votes = [&](const SurvivingReplica& replica) {
    std::optional<std::uint64_t> since = placement.since_at(replica.node, shard);
    for (const state::ReplacedStore& store : situation.map.stores()) {
      if (since && NodeId(store.node()) == replica.node) since = std::max(*since, store.since());
    }
    return since && std::ranges::count(voters, replica_at(replica.node, *since)) > 0;
  };
  return voters.empty() || 2 * std::ranges::count_if(found->second, votes) > std::ssize(voters);
}

// It spreads all shards evenly over the survivors of their regions, regardless of where their replicas are.
state::ClusterMap even_map(const Situation& situation, const wire::Cells& cells, HistoryEpoch epoch) {
  state::ClusterMap map = recovered_map(situation.map, situation.survivors, epoch);
  (void)add_restored_cells(cells, epoch, map);
  return map;
}

}  // namespace

state::ClusterMap with_processes(state::ClusterMap map, const std::vector<Member>& configured,
                                 const std::vector<std::string>& region_names) {
  *map.mutable_processes() = meta::next_version(map, configured, region_names).processes();
  return map;
}

void add_to_survey(NodeId node, const std::optional<state::Shard>& stored, const ReplicaImage& log, ShardCount shards,
                   exchange::Survey& survey) {
  if (log.shard == map_shard_of(shards)) return;
  const state::Shard numbers = stored.value_or(state::Shard());
  const bool is_unfounded = cell_of(log.shard, shards) && numbers.feature_level() < levels::cells;
  if (stored && !is_unfounded && std::ranges::count(survey.epochs(), numbers.history_epoch()) == 0)
    survey.add_epochs(numbers.history_epoch());
  const LogPosition last = last_position(numbers, log);
  exchange::Survey::Replica& replica = *survey.add_replicas();
  replica.set_shard(static_cast<std::uint32_t>(log.shard.value()));
  replica.set_node(node.value());
  replica.set_applied_index(numbers.applied_index());
  replica.set_last_term(last.term.value());
  replica.set_last_index(last.index.value());
  if (replica::is_empty(log)) return;
  const peer::Configuration configuration = replica::last_configuration(log);
  for (const peer::Server& server : configuration.servers()) {
    if (server.role() == peer::Server::VOTER) replica.add_voters(server.replica());
  }
}

absl::StatusOr<Situation> combine_surveys(const std::map<ProcessId, exchange::Survey>& surveys, ShardCount shards) {
  Situation situation{shards, {}, surveys.begin()->second.map(), {}, HistoryEpoch(1), {}, {}, {}};
  if (absl::Status status = combine_identities(surveys, situation.identity); !status.ok()) return status;
  std::set<HistoryEpoch> epochs;
  for (const auto& [process, survey] : surveys) {
    situation.survivors.insert(process);
    if (survey.map().version() > situation.map.version()) situation.map = survey.map();
    if (!survey.attempt().empty()) situation.attempts.insert(survey.attempt());
    for (const std::uint32_t epoch : survey.epochs()) epochs.emplace(epoch);
    for (const exchange::Survey::Replica& replica : survey.replicas()) {
      const LogPosition last{RaftTerm(replica.last_term()), RaftIndex(replica.last_index())};
      SurvivingReplica found{NodeId(replica.node()), RaftIndex(replica.applied_index()), last};
      for (const std::uint64_t voter : replica.voters()) found.voters.emplace_back(voter);
      situation.replicas[ShardId(replica.shard())].push_back(std::move(found));
    }
  }
  if (epochs.size() > 1) {
    return absl::FailedPreconditionError(
        "these nodes are in different history epochs: leave out those that an earlier recovery declared lost");
  }
  if (!epochs.empty()) situation.epoch = *epochs.begin();
  for (const state::Process& process : situation.map.processes()) {
    for (const std::uint64_t node : process.nodes()) situation.processes.emplace(node, process.number());
  }
  for (const auto& [process, survey] : surveys) {
    if (meta::find_process(situation.map, process.value()) != nullptr) continue;
    return absl::FailedPreconditionError(survey.name() + " is no longer a member of this cluster: leave it out");
  }
  const meta::Placement placement(situation.map, {}, shards);
  for (auto& [shard, replicas] : situation.replicas) {
    const std::vector<NodeId> holders = holders_in(placement, shard);
    std::ranges::stable_sort(replicas, [&holders](const SurvivingReplica& one, const SurvivingReplica& other) {
      return one.last != other.last ? one.last > other.last : rank_in(holders, one.node) < rank_in(holders, other.node);
    });
  }
  return situation;
}

absl::Status no_surviving_replica(ShardId shard) {
  return absl::FailedPreconditionError(
      absl::StrCat("shard ", shard.value(),
                   " has no surviving replica: name every node that still has its data, or a backup with --from"));
}

absl::StatusOr<Assignment> assign_shards(const Situation& situation, const std::vector<state::Cell>& backup_cells) {
  const meta::Placement placement(situation.map, {}, situation.shards);
  const auto survives = [&situation](NodeId node) {
    return situation.survivors.contains(situation.processes.at(node));
  };
  Assignment assignment{recovered_cells(situation, placement, backup_cells), {}};
  const meta::Placement even(even_map(situation, assignment.cells, situation.epoch), {}, situation.shards);
  for (const ShardId id : assignment.cells.shards()) {
    Assignment::Shard& shard = assignment.shards[id];
    const CellId cell = cell_of(id, situation.shards);
    const bool is_backed_up = std::ranges::count(backup_cells, cell.value(), &state::Cell::number) > 0;
    shard.may_be_empty = placement.is_founding(id) || (is_backed_up && cell);
    shard.has_majority = placement.cells().contains(id) && has_majority(placement, id, survives) &&
                         could_elect(situation, placement, id);
    shard.source.node = even.replicas_of(id).front();
    std::set<ProcessId> processes;
    const auto found = situation.replicas.find(id);
    for (const SurvivingReplica& replica :
         found == situation.replicas.end() ? std::vector<SurvivingReplica>() : found->second) {
      if (!replica.last.index || processes.size() == meta::replicas_wanted ||
          !processes.insert(situation.processes.at(replica.node)).second)
        continue;
      (processes.size() == 1 ? shard.source : shard.followers.emplace_back()) = replica;
    }
    if (processes.empty() && !is_backed_up && !shard.may_be_empty) return no_surviving_replica(id);
  }
  if (std::ranges::all_of(assignment.shards, [](const auto& shard) { return shard.second.has_majority; })) {
    return absl::FailedPreconditionError(
        "every shard has a majority on these nodes: start them, and drain or replace the lost nodes, which loses "
        "nothing");
  }
  return assignment;
}

exchange::Losses losses_of(const Situation& situation, const Assignment& assignment,
                           const std::map<ShardId, exchange::Report::Shard>& ends) {
  exchange::Losses losses;
  losses.set_shard_count(static_cast<std::uint32_t>(assignment.shards.size()));
  for (const state::Process& process : situation.map.processes()) {
    if (situation.survivors.contains(ProcessId(process.number()))) {
      losses.add_survivors(process.number());
      if (process.standing() == state::Process::REMOVED) losses.add_readmitted(process.number());
    } else if (process.standing() != state::Process::REMOVED) {
      losses.add_lost_processes(process.number());
    }
  }
  for (const auto& [id, shard] : assignment.shards) {
    if (shard.has_majority) continue;
    const exchange::Report::Shard& end = ends.at(id);
    const bool is_from_replica = !end.is_from_backup() && end.index() != 0;
    exchange::Losses::Shard& loss = *losses.add_shards();
    loss.set_shard(static_cast<std::uint32_t>(id.value()));
    loss.set_process(is_from_replica ? situation.processes.at(shard.source.node).value() : 0);
    loss.set_last_index(end.index());
  }
  state::ClusterMap map = recovered_map(situation.map, situation.survivors, situation.epoch);
  for (const CellId cell : add_restored_cells(assignment.cells, situation.epoch, map)) {
    exchange::Losses::MovedCell& moved = *losses.add_moved_cells();
    moved.set_cell(cell.value());
    moved.set_old_region(assignment.cells.find(cell)->region_name());
    moved.set_new_region(wire::Cells(map, situation.shards).find(cell)->region_name());
  }
  return losses;
}

state::ClusterMap map_in_place(const Situation& situation, const wire::Cells& cells,
                               const std::map<ShardId, std::vector<NodeId>>& kept, HistoryEpoch epoch) {
  state::ClusterMap map = even_map(situation, cells, epoch);
  const meta::Placement before(situation.map, {}, situation.shards);
  for (auto [shard, nodes] : kept) {
    const std::vector<NodeId> holders = holders_in(before, shard);
    std::ranges::stable_sort(nodes, {}, [&holders](NodeId node) { return rank_in(holders, node); });
    state::ShardPlace place;
    place.set_shard(static_cast<std::uint32_t>(shard.value()));
    for (const NodeId node : nodes) {
      place.add_replicas()->set_node(node.value());
      if (cell_of(shard, situation.shards)) place.add_founders(node.value());
    }
    wire::put(std::move(place), map);
  }
  CHASQUI_ASSERT(kept.size() == cells.shard_count() && meta::is_whole(map, situation.shards),
                 "each shard stays on survivors of its region");
  return map;
}

}  // namespace chasqui::restore
