// Which nodes hold a shard, in a cluster whose nodes are fixed: a pure function of the list of members. Stores depend
// on it: what it says of a list must never change.
//
// Replicas of a shard lie in different failure domains (processes) and, where there are as many zones as replicas, in
// different zones. The first one named is its home leader: it leads the shard when nothing speaks against it.
//
// Domains stand in a ring, zone after zone, and shards go round it. Without zones a shard takes neighbours. With zones
// it takes domains a third of the ring apart, which no zone is long enough to span (systematic sampling); a zone that
// is, has a ring of its own, with one replica of each shard. So the load is as even as the zones let it be.
#pragma once

#include <cstddef>
#include <functional>
#include <vector>

#include "core/base/ids.h"
#include "core/base/member.h"

namespace chasqui::meta {

inline constexpr std::size_t replicas_wanted = 3;

class Placement {
 public:
  // `members`: in any order, no node twice. Which of them share a zone counts, its number does not.
  explicit Placement(const std::vector<Member>& members, std::size_t wanted = replicas_wanted);

  // At most `wanted` nodes, each of another domain; an even number of domains below `wanted` still gives one replica
  // each. Empty only if there are no members.
  [[nodiscard]] std::vector<NodeId> replicas_of(ShardId shard) const;
  [[nodiscard]] bool is_member(NodeId node) const;
  [[nodiscard]] const std::vector<NodeId>& members() const { return members_; }  // sorted
  [[nodiscard]] std::size_t domains() const { return domains_; }                 // how many
  // Whether the members for which `counts` says so are meant to hold more than half of all replicas.
  [[nodiscard]] bool is_majority(const std::function<bool(NodeId)>& counts) const;

 private:
  using Domain = std::vector<NodeId>;
  struct Ring {
    std::vector<Domain> domains;
    std::size_t replicas = 0;  // of each shard
    std::size_t nodes = 0;
  };
  void add_ring(std::vector<Domain> domains, std::size_t replicas);

  std::vector<NodeId> members_;  // sorted
  std::vector<Ring> rings_;
  std::size_t domains_ = 0;
  std::size_t replicas_ = 0;  // of each shard
  bool keeps_zones_apart_ = false;
};

// For who asks once.
std::vector<NodeId> replicas_of(ShardId shard, const std::vector<Member>& members,
                                std::size_t wanted = replicas_wanted);

}  // namespace chasqui::meta
