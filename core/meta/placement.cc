#include "core/meta/placement.h"

#include <algorithm>
#include <map>
#include <utility>

#include "core/base/check.h"

namespace chasqui::meta {
namespace {

std::vector<Member> nodes_where(const state::ClusterMap& map, bool (*counts)(const state::Process&)) {
  std::vector<Member> members;
  for (const state::Process& process : map.processes()) {
    if (!counts(process)) continue;
    for (const std::uint64_t node : process.nodes())
      members.push_back({NodeId(node), process.number(), process.zone(), process.region()});
  }
  std::ranges::sort(members, {}, &Member::node);
  return members;
}

std::vector<Member> founders_of(const state::ClusterMap& map) {
  return nodes_where(map, [](const state::Process& process) { return process.is_founder(); });
}

std::vector<Member> members_of(const state::ClusterMap& map) {
  return nodes_where(map, [](const state::Process& process) { return process.standing() != state::Process::REMOVED; });
}

}  // namespace

bool is_whole(const state::ClusterMap& map, ShardCount shards) {
  if (map.processes().empty()) return map.places().empty() && map.cells().empty();
  const std::vector<Member> all = nodes_where(map, [](const state::Process& /*process*/) { return true; });
  const bool has_founder = std::ranges::count(founders_of(map), 0U, &Member::region) > 0;
  if (!has_founder || std::ranges::adjacent_find(all, {}, &Member::node) != all.end()) return false;
  const Placement placement(map, {}, shards);
  std::size_t added_shards = 0;
  for (const state::ShardPlace& place : map.places()) {
    if (!cell_of(ShardId(place.shard()), shards)) continue;
    if (!placement.cells().contains(ShardId(place.shard()))) return false;
    ++added_shards;
  }
  if (shards.value + added_shards != placement.cells().shard_count()) return false;
  return std::ranges::all_of(placement.raft_groups(), [&](ShardId shard) {
    const std::uint32_t region = placement.cells().find(cell_of(shard, shards))->region();
    const std::vector<NodeId> nodes = placement.nodes_of(shard);
    return std::ranges::all_of(nodes, [&](NodeId node) {
      return placement.is_member(node) && placement.region_of(node) == region && std::ranges::count(nodes, node) == 1;
    });
  });
}

Placement::Placement(const state::ClusterMap& map, const std::vector<Member>& configured, ShardCount shards)
    : Placement(map.processes().empty() ? configured : founders_of(map)) {
  tables_->cells = wire::Cells(map, shards);
  if (!map.processes().empty()) read_processes(map);
  for (const ShardId shard : raft_groups()) {
    for (const NodeId node : nodes_of(shard)) tables_->shards_at[node].push_back(shard);
  }
}

void Placement::read_processes(const state::ClusterMap& map) {
  tables_->described = members_of(map);
  tables_->members.clear();
  for (const Member& member : tables_->described) {
    tables_->members.push_back(member.node);
    tables_->held[member.region][member.node] = 0;
  }
  tables_->domains = 0;
  for (const state::Process& process : map.processes()) {
    if (process.standing() != state::Process::REMOVED) ++tables_->domains;
    if (process.standing() != state::Process::DRAINS) continue;
    for (const std::uint64_t node : process.nodes()) tables_->draining.emplace(node);
  }
  for (const state::ShardPlace& place : map.places()) {
    Moved& moved = tables_->moved[ShardId(place.shard())];
    const auto add = [&](const state::PlacedReplica& replica, bool goes) {
      moved.holders.push_back(
          {NodeId(replica.node()), replica.since(), replica.is_coming(), goes, replica.is_pinned()});
      if (goes || replica.is_coming()) moved.moves_since = place.changed();
    };
    for (const state::PlacedReplica& replica : place.replicas()) add(replica, false);
    for (const state::PlacedReplica& replica : place.leaving()) add(replica, true);
    if (place.is_founding()) moved.founding_since = place.changed();
    for (const std::uint64_t node : place.founders()) tables_->founders[ShardId(place.shard())].emplace_back(node);
    if (place.founded() == 0) continue;
    tables_->shard_of_map = ShardId(place.shard());
    tables_->map_founded = place.founded();
  }
  for (const state::Cell& cell : tables_->cells.all()) {
    for (const ShardId shard : tables_->cells.shards_of(cell)) {
      for (const Holder& holder : holders_of(shard)) {
        if (!holder.comes) ++tables_->held[cell.region()][holder.node];
      }
    }
  }
}

Placement::Placement(const std::vector<Member>& members, std::size_t wanted) {
  tables_->described = members;
  std::ranges::sort(tables_->described, {}, &Member::node);
  std::set<std::uint64_t> other_domains;
  for (const Member& member : tables_->described) {
    tables_->members.push_back(member.node);
    if (member.region != 0) other_domains.insert(member.domain);
  }
  std::vector<Member> sorted = members;
  std::erase_if(sorted, [](const Member& member) { return member.region != 0; });
  std::ranges::sort(sorted, {}, [](const Member& member) { return std::pair(member.domain, member.node); });
  std::vector<Domain> domains;
  std::vector<std::vector<std::size_t>> zones;  // places in `domains`; by their first one
  std::map<std::uint32_t, std::size_t> place_of_zone;
  for (std::size_t i = 0; i < sorted.size(); ++i) {
    if (i == 0 || sorted[i].domain != sorted[i - 1].domain) {
      const auto [zone, is_new] = place_of_zone.try_emplace(sorted[i].zone, zones.size());
      if (is_new) zones.emplace_back();
      zones[zone->second].push_back(domains.size());
      domains.emplace_back();
    } else {
      CHASQUI_ASSERT(sorted[i].zone == sorted[i - 1].zone, "a process stands in one zone");
    }
    domains.back().push_back(sorted[i].node);
  }
  tables_->domains = domains.size() + other_domains.size();
  tables_->replicas = std::min(wanted, domains.size());
  tables_->keeps_zones_apart = tables_->replicas > 1 && zones.size() >= tables_->replicas;
  if (!tables_->keeps_zones_apart) {
    add_ring(std::move(domains), tables_->replicas);
    return;
  }
  const auto take = [&domains](const std::vector<std::size_t>& zone, std::vector<Domain>& ring) {
    for (const std::size_t place : zone) ring.push_back(std::move(domains[place]));
  };
  std::size_t domains_left = domains.size();
  std::size_t replicas_left = tables_->replicas;
  for (;;) {
    const auto largest = std::ranges::max_element(zones, {}, [](const auto& zone) { return zone.size(); });
    if (largest->size() * replicas_left <= domains_left) break;
    std::vector<Domain> own;
    take(*largest, own);
    domains_left -= own.size();
    --replicas_left;
    add_ring(std::move(own), 1);
    zones.erase(largest);
  }
  std::vector<Domain> shared;
  for (const auto& zone : zones) take(zone, shared);
  add_ring(std::move(shared), replicas_left);
}

void Placement::add_ring(std::vector<Domain> domains, std::size_t replicas) {
  CHASQUI_ASSERT(replicas <= domains.size(), "each replica has a domain of its own");
  if (domains.empty()) return;
  std::size_t nodes = 0;
  for (const Domain& domain : domains) nodes += domain.size();
  tables_->rings.push_back({std::move(domains), replicas, nodes});
}

std::vector<NodeId> Placement::replicas_of(ShardId shard) const {
  const auto moved = tables_->moved.find(shard);
  if (moved == tables_->moved.end()) return first_replicas_of(shard);
  std::vector<NodeId> replicas;
  for (const Holder& holder : moved->second.holders) {
    if (!holder.goes) replicas.push_back(holder.node);
  }
  return replicas;
}

std::vector<Holder> Placement::holders_of(ShardId shard) const {
  if (const auto moved = tables_->moved.find(shard); moved != tables_->moved.end()) return moved->second.holders;
  std::vector<Holder> holders;
  for (const NodeId node : first_replicas_of(shard)) holders.push_back({.node = node});
  return holders;
}

std::vector<NodeId> Placement::nodes_of(ShardId shard) const {
  const auto moved = tables_->moved.find(shard);
  if (moved == tables_->moved.end()) return first_replicas_of(shard);
  std::vector<NodeId> nodes;
  for (const Holder& holder : moved->second.holders) nodes.push_back(holder.node);
  return nodes;
}

bool Placement::holds(NodeId node, ShardId shard) const {
  return std::ranges::count(nodes_of(shard), node) > 0;
}

std::span<const ShardId> Placement::shards_at(NodeId node) const {
  const auto found = tables_->shards_at.find(node);
  return found == tables_->shards_at.end() ? std::span<const ShardId>() : found->second;
}

std::optional<std::uint64_t> Placement::since_at(NodeId node, ShardId shard) const {
  const auto moved = tables_->moved.find(shard);
  if (moved == tables_->moved.end()) return 0;
  const auto holder = std::ranges::find(moved->second.holders, node, &Holder::node);
  return holder == moved->second.holders.end() ? std::nullopt : std::optional(holder->since);
}

std::uint64_t Placement::moves_since(ShardId shard) const {
  const auto moved = tables_->moved.find(shard);
  return moved == tables_->moved.end() ? 0 : moved->second.moves_since;
}

std::vector<ShardId> Placement::raft_groups() const {
  std::vector<ShardId> shards = tables_->cells.shards();
  if (tables_->map_founded > 0)
    shards.insert(std::ranges::lower_bound(shards, tables_->shard_of_map), tables_->shard_of_map);
  return shards;
}

std::uint64_t Placement::founded(ShardId shard) const {
  const state::Cell* cell = tables_->cells.find(shard);
  return cell != nullptr ? cell->founded() : tables_->map_founded;
}

bool Placement::is_founding(ShardId shard) const {
  const auto moved = tables_->moved.find(shard);
  return moved != tables_->moved.end() && moved->second.founding_since != 0;
}

std::uint64_t Placement::unsettled_since(ShardId shard) const {
  const auto moved = tables_->moved.find(shard);
  return moved == tables_->moved.end() ? 0 : std::max(moved->second.moves_since, moved->second.founding_since);
}

std::uint32_t Placement::region_of(NodeId node) const {
  const auto member = std::ranges::lower_bound(tables_->described, node, {}, &Member::node);
  return member != tables_->described.end() && member->node == node ? member->region : 0;
}

std::uint32_t Placement::serving_region_of(NodeId node) const {
  const std::uint32_t region = region_of(node);
  const auto serves = [region](const state::Cell& cell) { return cell.region() == region && !cell.is_founding(); };
  return std::ranges::any_of(tables_->cells.all(), serves) ? region : 0;
}

std::vector<NodeId> Placement::first_replicas_of(ShardId shard) const {
  if (const auto named = tables_->founders.find(shard); named != tables_->founders.end()) return named->second;
  // With zones the replicas lead in turn. A round whose length is a multiple of theirs would bring the same ones to
  // lead each time: it begins one further on.
  const auto turn = [this](std::size_t count, std::size_t round) {
    return tables_->keeps_zones_apart && round % tables_->replicas == 0 ? count + count / round : count;
  };
  const std::size_t number = shard.value();
  std::vector<NodeId> replicas;
  for (const Ring& ring : tables_->rings) {
    const std::size_t size = ring.domains.size();
    for (std::size_t i = 0; i < ring.replicas; ++i) {
      const std::size_t ahead = tables_->keeps_zones_apart ? i * size / ring.replicas : i;
      const Domain& nodes = ring.domains[(turn(number, size) + ahead) % size];
      replicas.push_back(nodes[turn(number / size, nodes.size()) % nodes.size()]);
    }
  }
  if (tables_->keeps_zones_apart) {
    std::rotate(replicas.begin(), replicas.begin() + static_cast<std::ptrdiff_t>(number % tables_->replicas),
                replicas.end());
  }
  return replicas;
}

bool Placement::is_member(NodeId node) const {
  return std::ranges::binary_search(tables_->members, node);
}

bool Placement::is_majority(const std::function<bool(NodeId)>& counts, std::uint32_t region) const {
  if (is_mapped()) {
    const auto of_region = tables_->held.find(region);
    if (of_region == tables_->held.end()) return false;
    std::size_t theirs = 0;
    std::size_t others = 0;
    for (const auto& [node, held] : of_region->second) (counts(node) ? theirs : others) += held;
    return theirs > others;
  }
  // Of each shard they hold `share / whole` replicas on average.
  std::uint64_t share = 0;
  std::uint64_t whole = 1;
  for (const Ring& ring : tables_->rings) {
    std::uint64_t counted = 0;
    for (const Domain& nodes : ring.domains)
      counted += static_cast<std::uint64_t>(std::ranges::count_if(nodes, counts));
    share = share * ring.nodes + counted * ring.replicas * whole;
    whole *= ring.nodes;
  }
  return 2 * share > tables_->replicas * whole;
}

std::vector<NodeId> replicas_of(ShardId shard, const std::vector<Member>& members, std::size_t wanted) {
  return Placement(members, wanted).replicas_of(shard);
}

}  // namespace chasqui::meta
