// Who beats with whom in a large cluster (docs/decisions/0027-few-links.md): a pure function of the members.
//
// A node's neighbours are those with whom it shares a shard, and four more that tie the cluster together: with the
// nodes numbered 0 to n - 1, node i has 2i and 2i + 1 (mod n), and those that have it so. By these alone everybody is
// at most log2(n) hops from everybody (a de Bruijn graph). Each is the neighbour of its neighbours. The nodes of
// each region form such a graph too, so that news spreads in a region that is cut off.
#pragma once

#include <cstddef>
#include <vector>

#include "core/base/ids.h"
#include "core/meta/placement.h"

namespace chasqui::meta {

// Up to so many processes all beat with all: the few of a process would be nearly all of them.
inline constexpr std::size_t all_linked_processes_max = 9;

[[nodiscard]] constexpr bool is_large(std::size_t processes) {
  return processes > all_linked_processes_max;
}

// Sorted, without `node`, which is a member.
[[nodiscard]] std::vector<NodeId> neighbours_of(NodeId node, const Placement& placement);

}  // namespace chasqui::meta
