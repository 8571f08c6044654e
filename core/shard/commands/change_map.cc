// The cluster map gets its next version. What is in it was decided by the leader (core/meta/), so that how shards are
// placed can change from program to program without a feature level.
#include <utility>

#include "core/shard/commands/commands.h"
#include "core/wire/map_delta.h"

namespace chasqui::shard {

Effects change_map(const ShardView& view, const log::ChangeMap& command) {
  if (view.level() < levels::moves) {
    return Effects::refused(client::FAILED_PRECONDITION,
                            "shards move once all servers of the cluster run this version");
  }
  state::ClusterMap delta;
  if (view.shard() != ShardId(0) || !delta.ParseFromString(command.delta()) || !delta.stores().empty() ||
      !wire::is_well_formed(delta, view.shards().value)) {
    return Effects::refused(client::INVALID_ARGUMENT, "this is no change of the cluster map, which shard 0 keeps");
  }
  const state::ClusterMap* stored = view.cluster_map();
  state::ClusterMap map = stored == nullptr ? state::ClusterMap() : *stored;
  if (delta.version() != map.version() + 1) {
    return Effects::refused(client::ABORTED, "the cluster map has changed meanwhile: try again");
  }
  wire::merge(delta, map);
  Effects effects;
  effects.consequences.emplace_back(ClusterMapMoved{map.version()});
  effects.put(keys::cluster_map(view.shard()), std::move(map));
  return effects;
}

}  // namespace chasqui::shard
