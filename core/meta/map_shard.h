// The shard of the cluster map: a Raft group behind those of people and conversations, which holds the map and nothing
// else. It has five replicas where five processes serve and none of three zones would get three, and else three; in as
// many zones as there are. They are all in region 0, with cell 0.
//
// Shard 0 founds it, and keeps the map until then. All that it stores each node has kept as well, so it can be founded
// anew when its majority is lost: by the newest map, under a version that the lost group cannot have reached.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "core/meta/move.h"
#include "core/meta/placement.h"
#include "proto/state.pb.h"

namespace chasqui::meta {

inline constexpr std::size_t map_replicas_most = 5;
// Versions that a rescue leaves out. A group's terms begin at the version that founded it, so it leaves out as many.
inline constexpr std::uint64_t rescue_leap = 1 << 20;

// As many as it shall have, or as are fit.
[[nodiscard]] std::vector<NodeId> map_founders(const Placement& placement, const LifeOf& life_of);
// Into a map whose version is the next one already.
void found_map_shard(const std::vector<NodeId>& founders, ShardCount shards, state::ClusterMap& map);

// One replica comes, goes, or takes another's place, and a majority is up before and after. `heals`: those at nodes
// that are gone count as lost.
[[nodiscard]] std::optional<Move> next_map_move(const Placement& placement, const LifeOf& life_of, bool heals);

// Whether the shard that keeps the map cannot elect a leader without these nodes, or could not end its move.
[[nodiscard]] bool is_map_lost_with(const std::vector<NodeId>& nodes, const Placement& placement);

}  // namespace chasqui::meta
