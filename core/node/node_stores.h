// Which store each node of the cluster has, and which replica of its shards it is therefore (core/base/ids.h).
//
// A node whose store was lost has forgotten what it promised. It comes back with an empty one, and is another replica
// from then on: the Raft groups let the old one go, and take the new one in once it has their log (membership.h). The
// cluster map says who that concerns. Shard 0 keeps it; nodes tell it to each other, and each keeps the last one beside
// its store, so that it starts as who it is.
//
// Between two nodes passes only what both know under the same replica ids: whoever has not heard of a new store yet
// neither speaks to it as to the old one nor listens to it.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "core/io.h"
#include "core/node/shard.h"
#include "proto/peer.pb.h"
#include "proto/state.pb.h"

namespace chasqui {

class PeerOutbox;

class NodeStores {
 public:
  // `kept`: the last KeepClusterMap that was answered; empty: none was.
  NodeStores(const std::string& kept, PeerOutbox& peers);

  [[nodiscard]] ReplicaId replica_of(NodeId node) const;
  // False: its store was lost.
  [[nodiscard]] bool stands(ReplicaId replica) const { return replica_of(node_of(replica)) == replica; }
  [[nodiscard]] std::uint64_t version() const { return map_.version(); }  // 0: no store was ever lost
  // Of the newest map that was heard of. Other nodes of the process must hear of it before it is kept.
  [[nodiscard]] std::uint64_t newest_version() const { return newest().version(); }

  // The map may be newer than what is known here: that of a shard's state, if it keeps one; or another node's.
  void see(Shard& shard, Outputs& out);
  void told(const peer::ClusterMapTold& told, Outputs& out);
  // That node has this version.
  void tell(NodeId node, std::uint64_t version);
  // It survives a crash, and is in force from now on. False: it was already.
  [[nodiscard]] bool kept(std::uint64_t version);
  void check_invariants() const;

 private:
  [[nodiscard]] const state::ClusterMap& newest() const { return newer_.version() > 0 ? newer_ : map_; }
  void learn(const state::ClusterMap& map, Outputs& out);
  void put_in_force(state::ClusterMap map);

  PeerOutbox& peers_;
  state::ClusterMap map_;    // in force
  state::ClusterMap newer_;  // being kept; version 0: none is
  std::map<NodeId, std::uint64_t> since_;
};

}  // namespace chasqui
