#include "sim/world/recoveries.h"

#include <algorithm>

#include "core/meta/wishes.h"
#include "core/testing/recovering_nodes.h"
#include "sim/world/parts.h"

namespace chasqui::sim {
namespace {

using testing::restoring::DamagedCluster;

constexpr std::uint32_t processes_max = 128;  // larger runs measure scale
constexpr std::uint32_t shards_max = 256;

ProcessId process_of(const Plan& plan, NodeId node) {
  return ProcessId(plan.process_of(static_cast<std::uint32_t>(node.value() - 1)) + 1);
}

}  // namespace

void Recoveries::sample() {
  if (is_done_) return;
  const Time length = Time{plan_.seconds} * second;
  if (now() <
      length / 10 + static_cast<Time>(below(noise(Concern::Recoveries, 0, 0), static_cast<std::uint64_t>(length))))
    return;
  is_done_ = true;
  const std::uint32_t processes = plan_.process_of(plan_.nodes - 1) + 1;
  if (plan_.is_cluster() && processes > 1 && processes <= processes_max && plan_.shards <= shards_max &&
      plan_.plan_class != PlanClass::Beyond && !course_.judge().has_violations())
    recover();
}

state::ClusterMap Recoveries::map_of(std::uint32_t process) const {
  auto map = restore::State::decode<state::ClusterMap>(world_.stores.map_of(process));
  std::vector<std::string> regions;
  for (std::uint32_t region = 0; region < plan_.region_count() && !plan_.regions.empty(); ++region)
    regions.push_back(region_name(region));
  return restore::with_processes(std::move(map), members_of(plan_), regions);
}

// An operator leaves out a process that has lost its data, or whose rows have rotted.
bool Recoveries::can_survive(std::uint32_t process) const {
  const state::ClusterMap map = map_of(process);
  return std::ranges::all_of(world_.nodes.of_process(process), [&](const auto& node) {
    const auto is_intact = [&](const StoreFlushed::Shard& applied) {
      const auto& [shard, index] = applied;
      return shard == map_shard_of({plan_.shards}) || !verified_rows(node->store, shard).empty();
    };
    return !node->is_outside && !node->wiped && !node->refused && !world_.stores.awaits_replacement(node->index, map) &&
           std::ranges::all_of(node->applied(), is_intact);
  });
}

void Recoveries::add_survivor(std::uint32_t process, DamagedCluster& cluster) const {
  for (const auto& node : world_.nodes.of_process(process)) {
    testing::restoring::ProcessDisk& disks = cluster.survivors[ProcessId(process + 1)];
    disks.map = map_of(process);
    disks.files.insert(node->blobs.begin(), node->blobs.end());
    disks.files.insert(node->moved_blobs.begin(), node->moved_blobs.end());
    testing::restoring::NodeDisk& disk = disks.nodes[NodeId(node->index + 1)];
    disk.rows.insert(node->store.all().begin(), node->store.all().end());
    for (const ReplicaImage& log : node->log.image()) disk.logs[log.shard] = log;
  }
}

// It has each shard as one of its replicas has it, so it can be ahead of the survivors or behind them.
void Recoveries::add_backup(DamagedCluster& cluster) const {
  cluster.backup_cells = world_.operators.cells().founded();
  testing::MemStore::Rows rows;
  for (const ShardId shard : cluster.backup_cells->shards()) {
    const std::uint64_t first = noise(Concern::Recoveries, 1, shard.value()) % plan_.nodes;
    for (std::uint64_t i = 0; i < plan_.nodes && !rows.contains(keys::numbers(shard)); ++i) {
      const VirtualNode& node = *world_.nodes[(first + i) % plan_.nodes];
      if (!node.store.get(keys::numbers(shard))) continue;
      for (Row& row : verified_rows(node.store, shard)) rows.emplace(std::move(row.key), std::move(row.value));
      cluster.backup_files.insert(node.blobs.begin(), node.blobs.end());
    }
  }
  cluster.backup.set_rows(std::move(rows));
}

// By what the world knows, and not by what the recovery has reported.
std::set<ShardId> Recoveries::shards_with_majority(const meta::Placement& placement,
                                                   const std::set<ProcessId>& survivors) const {
  std::set<ShardId> shards;
  for (const ShardId shard : placement.cells().shards()) {
    const std::vector<NodeId> voters = placement.replicas_of(shard);
    const auto survives = [&](NodeId node) {
      return survivors.contains(process_of(plan_, node)) &&
             !world_.stores.has_lost_replica(static_cast<std::uint32_t>(node.value() - 1), shard);
    };
    if (placement.unsettled_since(shard) == 0 && 2 * std::ranges::count_if(voters, survives) > std::ssize(voters))
      shards.insert(shard);
  }
  return shards;
}

void Recoveries::recover() const {
  Dice dice(plan_.seed, Concern::Recoveries, 2);
  const std::uint32_t processes = plan_.process_of(plan_.nodes - 1) + 1;
  state::ClusterMap newest = map_of(0);
  for (std::uint32_t process = 1; process < processes; ++process) {
    if (state::ClusterMap map = map_of(process); map.version() > newest.version()) newest = std::move(map);
  }
  const meta::Placement placement(newest, {}, {plan_.shards});
  const bool has_backup = dice.chance(600'000);
  // One shard loses its majority, or with a backup sometimes all of its replicas.
  const std::vector<NodeId> holders = placement.replicas_of(ShardId(dice.roll(0, plan_.shards - 1)));
  std::set<ProcessId> lost;
  const std::uint64_t spared = dice.roll(0, has_backup ? holders.size() : holders.size() - 1);
  for (std::size_t i = 0; i < holders.size(); ++i) {
    if (i != spared) lost.insert(process_of(plan_, holders[i]));
  }
  DamagedCluster cluster{{plan_.shards}};
  for (std::uint32_t process = 0; process < processes; ++process) {
    const NodeId first(world_.nodes.of_process(process).front()->index + 1);
    if (placement.is_member(first) && !lost.contains(process_of(plan_, first)) && can_survive(process))
      add_survivor(process, cluster);
  }
  if (cluster.survivors.empty()) return;
  if (has_backup) add_backup(cluster);
  for (const Item& item : plan_.items) {
    if (item.kind == ItemKind::Rot && item.at <= now()) cluster.rotten_shards.emplace(item.object % plan_.shards);
  }

  testing::restoring::RecoveringNodes nodes(cluster, plan_.seed, processes > 20 ? 2 : dice.roll(1, 5), has_backup);
  SimStore recovered;
  ClusterRecovered fact{{plan_.shards}, nodes.run()};
  if (fact.violation.empty() && !nodes.result()) return;
  if (fact.violation.empty()) {
    const restore::exchange::Losses& losses = nodes.result()->losses();
    std::set<ProcessId> survivors;
    for (const std::uint64_t process : losses.survivors()) survivors.emplace(process);
    fact.intact_shards = shards_with_majority(placement, survivors);
    for (const ShardId shard : placement.cells().founded().shards()) {
      const bool is_recovered = nodes.recovered().contains(keys::numbers(shard));
      if (is_recovered &&
          std::ranges::count(losses.shards(), shard.value(), &restore::exchange::Losses::Shard::shard) == 0)
        fact.intact_shards.insert(shard);
    }
    WriteBatch batch;
    for (const auto& [key, value] : nodes.recovered()) batch.put(key, value);
    recovered.write(batch);
    fact.recovered = &recovered;
    if (tracing()) {
      trace(absl::StrCat("a copy of the cluster is recovered from ", survivors.size(), " processes after ",
                         nodes.starts(), " starts; ", losses.shards_size(), " shards had lost their majority"));
    }
  }
  see(fact);
}

}  // namespace chasqui::sim
