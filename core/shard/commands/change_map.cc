// The cluster map gets its next version. What is in it was decided by the leader (core/meta/), so that how shards are
// placed can change from program to program without a feature level.
#include <utility>

#include "core/shard/commands/commands.h"
#include "core/wire/map_delta.h"

namespace chasqui::shard {

bool may_keep_map(const ShardView& view) {
  return view.shard() == ShardId(0) || view.shard() == map_shard_of(view.shards());
}

bool is_map_elsewhere(const ShardView& view) {
  const state::ClusterMap* stored = view.cluster_map();
  return view.shard() == ShardId(0) ? stored != nullptr && wire::founded(*stored, view.shards()) > 0
                                    : stored == nullptr;
}

Effects map_is_elsewhere() {
  return Effects::refused(client::UNAVAILABLE, "the cluster map is moving to its own shard: try again");
}

Effects change_map(const ShardView& view, const log::ChangeMap& command) {
  if (view.level() < levels::moves) {
    return Effects::refused(client::FAILED_PRECONDITION,
                            "shards cannot move until all nodes of the cluster run this version");
  }
  state::ClusterMap delta;
  const state::ClusterMap* stored = view.cluster_map();
  const bool is_founding = view.shard() == map_shard_of(view.shards()) && stored == nullptr;
  if (!may_keep_map(view) || !delta.ParseFromString(command.delta()) || !wire::is_well_formed(delta, view.shards()) ||
      (is_founding ? wire::founded(delta, view.shards()) != delta.version() : !delta.stores().empty())) {
    return Effects::refused(client::INVALID_ARGUMENT,
                            "the cluster map change is invalid or was sent to the wrong shard");
  }
  if (!is_founding && is_map_elsewhere(view)) return map_is_elsewhere();
  state::ClusterMap map = stored == nullptr ? state::ClusterMap() : *stored;
  if (!is_founding && delta.version() != map.version() + 1) {
    return Effects::refused(client::ABORTED, "the cluster map was changed concurrently: try again");
  }
  wire::merge(delta, map);
  Effects effects;
  effects.consequences.emplace_back(ClusterMapMoved{map.version()});
  effects.put(keys::cluster_map(view.shard()), std::move(map));
  return effects;
}

}  // namespace chasqui::shard
