// The decisions of a forced recovery after a shard has permanently lost its majority.
#pragma once

#include <compare>
#include <set>
#include <vector>

#include "core/base/member.h"
#include "core/base/process_numbers.h"
#include "core/io.h"
#include "core/log_image.h"
#include "core/meta/placement.h"
#include "core/restore/state.h"
#include "proto/state.pb.h"

namespace chasqui::restore {

// Ordered as in a Raft election: the highest of several replicas has every committed entry that any of them has.
struct LogPosition {
  RaftTerm term;
  RaftIndex index;
  friend auto operator<=>(const LogPosition&, const LogPosition&) = default;
};

// Where a replica's state would be after its whole log; zero if it has neither.
[[nodiscard]] LogPosition last_position(const state::Shard& numbers, const ReplicaImage& log);

// During a move, the replicas before it and those after it must both have a majority.
[[nodiscard]] bool has_majority(const meta::Placement& placement, ShardId shard,
                                const std::function<bool(NodeId)>& survives);

// Applies the rest of the log. That includes entries not known to be committed, which a lost leader may have
// acknowledged. It stops after the entry `until`.
void apply_log_tail(const State& state, const ReplicaImage& log, RaftIndex until = RaftIndex(UINT64_MAX));

// The map of a cluster founded by `survivors`, with all other processes removed as lost in `epoch`. `newest` is the
// survivors' newest map, and names the processes. If region 0 has no survivor, another region takes its number, and
// with it cell 0.
[[nodiscard]] state::ClusterMap recovered_map(const state::ClusterMap& newest, const std::set<ProcessId>& survivors,
                                              HistoryEpoch epoch);

// Adds `cells` to a map that has only its processes. A cell goes to the region with its region's name, or to region 0
// if no serving process is there. Returns the cells that have changed their region.
std::vector<CellId> add_restored_cells(const wire::Cells& cells, HistoryEpoch epoch, state::ClusterMap& map);

// Stores the map in shard 0 of a state that begin_new_history() has prepared.
void install_map(const State& state, const state::ClusterMap& map);

// The Raft log with which each replica of a prepared shard starts. The caller sets its ID.
[[nodiscard]] LogAppend initial_log(const State& state, const meta::Placement& placement, ShardId shard);

}  // namespace chasqui::restore
