// The changes of the cluster map that add, close and reopen cells (docs/decisions/0055-cells.md).
//
// Each takes a map whose version is the next one already. OK means that the map is as requested, now or already.
// Otherwise the map is unchanged, and the status has a sentence for an operator.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "core/base/bounds.h"
#include "core/base/ids.h"
#include "core/base/now.h"
#include "core/meta/moves.h"
#include "proto/peer.pb.h"
#include "proto/state.pb.h"

namespace chasqui::meta {

// A joining node receives the whole map in one frame. The rest of that frame is left for further nodes and for moves.
inline constexpr std::size_t growing_map_bytes_max = bounds::peer_frame_bytes_max / 8 * 5;

// The number of the region with that name; nullopt if no process has ever been in it.
[[nodiscard]] std::optional<std::uint32_t> find_region(const state::ClusterMap& map, const std::string& name);
// The names of the regions that have processes, separated by commas. Empty if there is only one.
[[nodiscard]] std::string list_of_regions(const state::ClusterMap& map);

// The cell begins as founding, with its replicas on the emptiest nodes of its region.
[[nodiscard]] absl::Status add_cell(const peer::MapWish::AddCell& request, ShardCount first, const LifeOf& life_of,
                                    state::ClusterMap& map);
// For a cell whose replicas a restore builds. It gets three replicas, or as many as its region has processes.
void add_restored_cell(state::Cell cell, ShardCount first, state::ClusterMap& map);
[[nodiscard]] absl::Status set_cell_closed(CellId id, bool is_closed, ShardCount first, state::ClusterMap& map);
// Call it after a shard has stopped founding. Its cell stops founding with its last shard.
void update_founding(ShardId shard, ShardCount first, WallTime now, state::ClusterMap& map);

}  // namespace chasqui::meta
