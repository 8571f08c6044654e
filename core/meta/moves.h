// Which shards move next, and whither: a pure function of where they lie and of how the nodes are.
//
// In this order: a shard with one replica gets three once there are three processes; replicas leave nodes that drain or
// are gone; those that share a zone part; the node with most replicas gives one to a node below its share; and when
// nothing else moves, the same for who leads. Among the moves that are equally good for the balance, it chooses the one
// that leaves the fewest fatal pairs (fatal_pairs.h), but it never moves a replica only for that. Shards count alike,
// since people and conversations are spread by a hash. That of the map bears no load, and has rules of its own
// (map_shard.h). Each region is planned by itself, and no replica leaves its region.
//
// Laws (moves_test.cc): (1) a replica goes only to a node that is fit, and only from a shard whose majority is up, so
// no move leaves a shard with fewer live replicas. (2) Replicas stay in different processes, and in different zones
// where there are three. (3) So many move to a node at a time, and away from one that is up. (4) While too many
// processes are away, nothing moves but what an operator has said. (5) Moves come to an end, after few more than are
// needed.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "core/meta/move.h"
#include "core/meta/placement.h"
#include "proto/state.pb.h"

namespace chasqui::meta {

struct Moves {
  std::vector<Move> next;     // each of another shard
  std::size_t held_back = 0;  // (4): so many processes are away, and some of them gone; else 0
};

[[nodiscard]] Moves next_moves(const Placement& placement, const LifeOf& life_of, std::size_t moves_node_max);

// The first replicas of new shards, on the emptiest fit nodes of the region. Empty if it has too few of them.
[[nodiscard]] std::vector<Move> place_new_shards(const Placement& placement, std::uint32_t region,
                                                 const std::vector<ShardId>& shards, std::size_t replicas,
                                                 const LifeOf& life_of);

// Writes it into the map that `placement` was made of, whose version is the next one already. `pinned`: a node to which
// an operator has sent it.
void begin_move(const Move& move, const Placement& placement, state::ClusterMap& map, NodeId pinned = {});

}  // namespace chasqui::meta
