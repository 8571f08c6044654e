// Which store each node of the cluster has, and which replica of its shards it is therefore (core/base/ids.h).
//
// A node whose store was lost has forgotten what it promised. It comes back with an empty one, and is another replica
// from then on: the Raft groups let the old one go, and take the new one in once it has their log (membership.h). The
// cluster map says who that concerns. A shard keeps it; nodes tell it to each other, and each keeps the last one beside
// its store, so that it starts as who it is.
//
// Likewise a node to which a shard moves is a replica that never was before (holdings.h).
//
// Between two nodes passes only what both know under the same replica ids: whoever has not heard of a new store yet
// neither speaks to it as to the old one nor listens to it.
#pragma once

#include <cstdint>
#include <map>

#include "core/io.h"
#include "core/meta/shared_map.h"
#include "core/node/shard.h"
#include "proto/peer.pb.h"
#include "proto/state.pb.h"

namespace chasqui {

class PeerOutbox;

class NodeStores {
 public:
  // `placement`: its owner keeps it as map() says. `cache` may be null.
  NodeStores(NodeId self, meta::SharedMap kept, meta::MapCache* cache, const meta::Placement& placement,
             ShardCount shards, PeerOutbox& peers);

  [[nodiscard]] const state::ClusterMap& map() const { return map_->map; }  // in force
  [[nodiscard]] const meta::Placement& placement_of_map() const { return map_->placement; }
  [[nodiscard]] ReplicaId replica_of(ShardId shard, NodeId node) const;  // 0: the shard has left that node
  // False: its store was lost, or its shard has left it.
  [[nodiscard]] bool stands(ShardId shard, ReplicaId replica) const {
    return replica_of(shard, node_of(replica)) == replica;
  }
  [[nodiscard]] bool is_named(const NodeStore& store) const;  // by the map, as the replacement of a lost one
  [[nodiscard]] std::uint64_t version() const { return map().version(); }  // 0: nothing has ever changed
  // Of the newest map that was heard of. Other nodes of the process must hear of it before it is kept.
  [[nodiscard]] std::uint64_t newest_version() const { return newest().map.version(); }

  // The map may be newer than what is known here: that of a shard's state, if it keeps one; or another node's.
  void see(Shard& shard, Outputs& out);
  void told(Now now, NodeId from, const peer::ClusterMapTold& told, Outputs& out);
  void learn(const state::ClusterMap& map, Outputs& out);
  // That node says that it has this version, and is told what it lacks.
  void says(NodeId node, std::uint64_t version);
  void pass_on(NodeId node);  // what it lacked when it spoke last, and has not been told since
  [[nodiscard]] std::uint64_t version_said(NodeId node) const;  // last, of its map; 0: it has said none
  // From this version on the map names the process of that replica; 0: every node knows it.
  [[nodiscard]] std::uint64_t named_since(ReplicaId replica) const;
  // It survives a crash, and is in force from now on. False: it was already.
  [[nodiscard]] bool kept(std::uint64_t version);
  void check_invariants() const;

 private:
  [[nodiscard]] const meta::MapSnapshot& newest() const { return newer_ ? *newer_ : *map_; }
  void tell(NodeId node, std::uint64_t version);  // what is newer than that
  void keep(meta::SharedMap newer, Outputs& out);
  void put_in_force(meta::SharedMap kept);

  NodeId self_;
  meta::MapCache* cache_;
  const meta::Placement& placement_;
  ShardCount shards_;
  PeerOutbox& peers_;
  meta::SharedMap map_;    // in force
  meta::SharedMap newer_;  // being kept; null if none is
  MonoTime paused_until_;  // until then, maps from other processes are ignored
  std::map<NodeId, std::uint64_t> since_;
  std::map<NodeId, std::uint64_t> versions_;  // that peers have, or were told
  std::map<NodeId, std::uint64_t> said_;      // that they have
};

}  // namespace chasqui
