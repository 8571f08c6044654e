// What has changed in the cluster map since some version: itself a map, with those entries alone. So a change goes into
// the log and from node to node at a cost that does not grow with the cluster.
#pragma once

#include <cstdint>

#include "core/base/ids.h"
#include "proto/state.pb.h"

namespace chasqui::wire {

// Invitations are few, and are all in it.
[[nodiscard]] state::ClusterMap delta_since(const state::ClusterMap& map, std::uint64_t version);

// `map` is of the version that `delta` begins after, or of a later one.
void merge(const state::ClusterMap& delta, state::ClusterMap& map);

// Adds or replaces one entry of a map whose version is the next one already, as changed by that.
void put(state::Process process, state::ClusterMap& map);
void put(state::ShardPlace place, state::ClusterMap& map);
void put(state::Cell cell, state::ClusterMap& map);

// Whether it may be merged into a map of so many shards: entries in their order, and none that names nothing.
[[nodiscard]] bool is_well_formed(const state::ClusterMap& delta, ShardCount shards);

// The version with which the map's own shard began; 0: shard 0 keeps it.
[[nodiscard]] std::uint64_t founded(const state::ClusterMap& map, ShardCount shards);

}  // namespace chasqui::wire
