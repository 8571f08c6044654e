#include "core/meta/shared_map.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/digest.h"
#include "core/wire/map_delta.h"

namespace chasqui::meta {
namespace {

// Returns how the sum of the hashes changes when `newer` is merged into `known`. `tag` distinguishes the lists.
template <class Entries, class Key>
std::uint64_t hash_change(char tag, Key key, const Entries& known, const Entries& newer) {
  std::string bytes;
  const auto hash = [&](const auto& entry) {
    bytes = tag;
    entry.AppendToString(&bytes);
    return xxh3_64(bytes);
  };
  std::uint64_t change = 0;
  for (const auto& entry : newer) {
    change += hash(entry);
    const auto old = std::ranges::lower_bound(known, std::invoke(key, entry), {}, key);
    if (old != known.end() && std::invoke(key, *old) == std::invoke(key, entry)) change -= hash(*old);
  }
  return change;
}

std::uint64_t hash_of_invitations(const state::ClusterMap& map) {
  state::ClusterMap only;
  *only.mutable_invitations() = map.invitations();
  return map.invitations().empty() ? 0 : xxh3_64(only.SerializeAsString());
}

// If the merge drops a process because its slot is reused, this is the key of a map with both processes. No such map
// exists, so the lookup only misses.
std::uint64_t hash_change(const state::ClusterMap& base, const state::ClusterMap& delta) {
  return hash_change('s', &state::ReplacedStore::node, base.stores(), delta.stores()) +
         hash_change('p', &state::Process::number, base.processes(), delta.processes()) +
         hash_change('l', &state::ShardPlace::shard, base.places(), delta.places()) +
         hash_change('c', &state::Cell::number, base.cells(), delta.cells()) + hash_of_invitations(delta) -
         hash_of_invitations(base);
}

MapKey key_of(const state::ClusterMap& map, const std::vector<Member>& configured, ShardCount shards) {
  MapKey key{map.version(), hash_change(state::ClusterMap(), map), 0, shards.value};
  if (!map.processes().empty()) return key;
  std::string members;
  for (const Member& one : configured)
    absl::StrAppend(&members, one.node.value(), " ", one.domain, " ", one.zone, " ", one.region, ",");
  key.configured = xxh3_64(members) | 1;
  return key;
}

// Returns null for a map that is neither trusted nor whole.
SharedMap find_or_make(const state::ClusterMap& map, const std::vector<Member>& configured, ShardCount shards,
                       MapCache* cache, bool is_trusted) {
  const MapKey key = key_of(map, configured, shards);
  SharedMap snapshot = cache != nullptr ? cache->find(key) : nullptr;
  const bool whole = snapshot ? snapshot->is_whole : is_whole(map, shards);
  if (!whole && !is_trusted) return nullptr;
  if (snapshot) return snapshot;
  snapshot = std::make_shared<const MapSnapshot>(
      MapSnapshot{key, map.SerializeAsString(), Placement(map, configured, shards), whole, map});
  return cache != nullptr ? cache->add(std::move(snapshot)) : snapshot;
}

}  // namespace

SharedMap MapCache::find(const MapKey& key) {
  const auto found = snapshots_.find(key);
  return found == snapshots_.end() ? nullptr : found->second.lock();
}

SharedMap MapCache::add(SharedMap snapshot) {
  if (SharedMap first = MapCache::find(snapshot->key)) return first;
  std::erase_if(snapshots_, [](const auto& entry) { return entry.second.expired(); });
  snapshots_[snapshot->key] = snapshot;
  return snapshot;
}

SharedMap snapshot_of(const state::ClusterMap& map, const std::vector<Member>& configured, ShardCount shards,
                      MapCache* cache) {
  return find_or_make(map, configured, shards, cache, true);
}

SharedMap apply_delta(const MapSnapshot& current, const state::ClusterMap& delta, bool is_complete, MapCache* cache) {
  const ShardCount shards{current.key.shards};
  const state::ClusterMap& base = is_complete ? state::ClusterMap::default_instance() : current.map;
  if (cache != nullptr) {
    const std::uint64_t entries = (is_complete ? 0 : current.key.entries) + hash_change(base, delta);
    if (SharedMap found = cache->find({delta.version(), entries, 0, shards.value}))
      return found->is_whole ? found : nullptr;
  }
  state::ClusterMap map = base;
  wire::merge(delta, map);
  return find_or_make(map, current.placement.described(), shards, cache, false);
}

}  // namespace chasqui::meta
