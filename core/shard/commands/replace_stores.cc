// Nodes that have lost their stores came back with others. The map says so to the whole cluster: from then on they are
// other replicas than before (core/base/ids.h, replica_at).
#include <algorithm>

#include "core/shard/commands/commands.h"

namespace chasqui::shard {
namespace {

constexpr std::size_t store_id_bytes = 16;

bool is_well_formed(const log::ReplaceStores& command) {
  return !command.stores().empty() && std::ranges::all_of(command.stores(), [](const log::NodeStore& one) {
    return one.node() != 0 && one.node() <= UINT32_MAX && one.store().size() == store_id_bytes;
  });
}

}  // namespace

Effects replace_stores(const ShardView& view, const log::ReplaceStores& command) {
  if (view.level() < levels::new_stores) {
    return Effects::refused(client::FAILED_PRECONDITION,
                            "a lost store cannot be replaced until all nodes of the cluster run this version");
  }
  if (!may_keep_map(view) || !is_well_formed(command)) {
    return Effects::refused(
        client::INVALID_ARGUMENT,
        "a store replacement requires a node and a 16-byte store ID, and must be sent to the cluster map's shard");
  }
  if (is_map_elsewhere(view)) return map_is_elsewhere();
  const state::ClusterMap* stored = view.cluster_map();
  state::ClusterMap map = stored == nullptr ? state::ClusterMap() : *stored;
  const std::uint64_t version = map.version() + 1;
  for (const log::NodeStore& one : command.stores()) {
    auto* stores = map.mutable_stores();
    auto place = std::ranges::lower_bound(*stores, one.node(), {}, &state::ReplacedStore::node);
    if (place == stores->end() || place->node() != one.node()) {
      const auto at = place - stores->begin();
      map.add_stores();
      std::rotate(stores->begin() + at, stores->end() - 1, stores->end());
      place = stores->begin() + at;
    } else if (place->store() == one.store()) {
      continue;  // said again
    }
    place->set_node(one.node());
    place->set_store(one.store());
    place->set_since(version);
    map.set_version(version);
  }
  Effects effects;
  if (map.version() != version) return effects;
  effects.consequences.emplace_back(ClusterMapMoved{version});
  effects.put(keys::cluster_map(view.shard()), std::move(map));
  return effects;
}

}  // namespace chasqui::shard
