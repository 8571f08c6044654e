#include "core/wire/map_delta.h"

#include <algorithm>
#include <functional>
#include <map>
#include <set>
#include <utility>

#include "core/base/process_numbers.h"
#include "core/wire/cells.h"

namespace chasqui::wire {
namespace {

template <class Entry>
using Entries = google::protobuf::RepeatedPtrField<Entry>;

template <class Entry, class Changed>
void copy_newer(const Entries<Entry>& all, Changed changed, std::uint64_t version, Entries<Entry>& newer) {
  for (const Entry& entry : all) {
    if (std::invoke(changed, entry) > version) *newer.Add() = entry;
  }
}

template <class Entry, class Key>
void merge_by(Key key, const Entries<Entry>& newer, Entries<Entry>& all) {
  const int known = all.size();
  for (const Entry& entry : newer) {
    const auto end = all.begin() + known;
    const auto place = std::ranges::lower_bound(all.begin(), end, std::invoke(key, entry), {}, key);
    const bool is_known = place != end && std::invoke(key, *place) == std::invoke(key, entry);
    (is_known ? *place : *all.Add()) = entry;
  }
  std::inplace_merge(all.pointer_begin(), all.pointer_begin() + known, all.pointer_end(),
                     [key](const Entry* a, const Entry* b) { return std::invoke(key, *a) < std::invoke(key, *b); });
}

template <class Entry, class Key>
bool ascends(const Entries<Entry>& entries, Key key) {
  return std::ranges::adjacent_find(entries, std::greater_equal(), key) == entries.end();
}

// Drops the processes whose slot is reused, so that the map does not grow with every replacement. Founders stay,
// because the first placement is computed from them.
void drop_replaced(const Entries<state::Process>& added, state::ClusterMap& map) {
  std::map<std::uint64_t, std::uint64_t> reused;  // by slot
  for (const state::Process& process : added) {
    if (process.number() >= generation_step) reused[slot_of(ProcessId(process.number()))] = process.number();
  }
  if (reused.empty()) return;
  std::set<std::uint64_t> nodes;
  const auto is_replaced = [&](const state::Process& process) {
    const auto successor = reused.find(slot_of(ProcessId(process.number())));
    if (successor == reused.end() || successor->second <= process.number() || process.is_founder()) return false;
    nodes.insert(process.nodes().begin(), process.nodes().end());
    return true;
  };
  auto& processes = *map.mutable_processes();
  processes.erase(std::remove_if(processes.begin(), processes.end(), is_replaced), processes.end());
  const auto is_dropped = [&](const state::ReplacedStore& store) { return nodes.contains(store.node()); };
  auto& stores = *map.mutable_stores();
  stores.erase(std::remove_if(stores.begin(), stores.end(), is_dropped), stores.end());
}

bool is_node(std::uint64_t node) {
  return node != 0 && node <= UINT32_MAX;
}

}  // namespace

state::ClusterMap delta_since(const state::ClusterMap& map, std::uint64_t version) {
  state::ClusterMap delta;
  delta.set_version(map.version());
  copy_newer(map.stores(), &state::ReplacedStore::since, version, *delta.mutable_stores());
  copy_newer(map.processes(), &state::Process::changed, version, *delta.mutable_processes());
  copy_newer(map.places(), &state::ShardPlace::changed, version, *delta.mutable_places());
  copy_newer(map.cells(), &state::Cell::changed, version, *delta.mutable_cells());
  *delta.mutable_invitations() = map.invitations();
  return delta;
}

void merge(const state::ClusterMap& delta, state::ClusterMap& map) {
  map.set_version(delta.version());
  merge_by(&state::ReplacedStore::node, delta.stores(), *map.mutable_stores());
  merge_by(&state::Process::number, delta.processes(), *map.mutable_processes());
  drop_replaced(delta.processes(), map);
  merge_by(&state::ShardPlace::shard, delta.places(), *map.mutable_places());
  merge_by(&state::Cell::number, delta.cells(), *map.mutable_cells());
  *map.mutable_invitations() = delta.invitations();
}

void put(state::Process process, state::ClusterMap& map) {
  process.set_changed(map.version());
  Entries<state::Process> one;
  one.Add(std::move(process));
  merge_by(&state::Process::number, one, *map.mutable_processes());
  drop_replaced(one, map);
}

void put(state::ShardPlace place, state::ClusterMap& map) {
  place.set_changed(map.version());
  Entries<state::ShardPlace> one;
  one.Add(std::move(place));
  merge_by(&state::ShardPlace::shard, one, *map.mutable_places());
}

void put(state::Cell cell, state::ClusterMap& map) {
  cell.set_changed(map.version());
  Entries<state::Cell> one;
  one.Add(std::move(cell));
  merge_by(&state::Cell::number, one, *map.mutable_cells());
}

bool is_well_formed(const state::ClusterMap& delta, ShardCount shards) {
  const auto has_nodes = [](const state::Process& process) {
    return !process.nodes().empty() && std::ranges::all_of(process.nodes(), is_node);
  };
  const auto has_replicas = [shards](const state::ShardPlace& place) {
    const bool is_of_map = ShardId(place.shard()) == map_shard_of(shards);
    return place.shard() < shard_ids_max && !place.replicas().empty() && is_of_map == (place.founded() > 0) &&
           (place.shard() < shards.value) == place.founders().empty() &&
           std::ranges::all_of(place.founders(), is_node) &&
           std::ranges::all_of(place.replicas(), is_node, &state::PlacedReplica::node) &&
           std::ranges::all_of(place.leaving(), is_node, &state::PlacedReplica::node);
  };
  const auto fits = [shards](const state::Cell& cell) { return is_well_formed(cell, shards); };
  if (!ascends(delta.cells(), &state::Cell::number) || !std::ranges::all_of(delta.cells(), fits)) return false;
  return ascends(delta.stores(), &state::ReplacedStore::node) && ascends(delta.processes(), &state::Process::number) &&
         ascends(delta.places(), &state::ShardPlace::shard) && std::ranges::all_of(delta.processes(), has_nodes) &&
         std::ranges::all_of(delta.places(), has_replicas);
}

std::uint64_t founded(const state::ClusterMap& map, ShardCount shards) {
  const auto place = std::ranges::lower_bound(map.places(), shards.value, {}, &state::ShardPlace::shard);
  return place == map.places().end() ? 0 : place->founded();
}

}  // namespace chasqui::wire
