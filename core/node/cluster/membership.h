// Who is in the Raft groups of the shards here: one replica at each node that the map wants, with the store that the
// node has now (node_stores.h). A leader brings its Raft group there, one committed change after the other, and tells
// the map when a move is over.
#pragma once

#include <vector>

#include "core/io.h"
#include "core/meta/placement.h"
#include "core/node/shard.h"

namespace chasqui {

struct NodeConfig;
class Files;
class Leadership;
class Neighbours;
class NodeStores;
class Proposals;
class Service;
class Shards;
class StateTransfer;

class Membership {
 public:
  Membership(const NodeConfig& config, const meta::Placement& placement, const NodeStores& stores,
             const Neighbours& neighbours, const Leadership& leadership, Files& files, Shards& shards,
             Proposals& proposals, const StateTransfer& state_transfer, Service& node)
      : config_(config),
        placement_(placement),
        stores_(stores),
        neighbours_(neighbours),
        leadership_(leadership),
        files_(files),
        shards_(shards),
        proposals_(proposals),
        state_transfer_(state_transfer),
        node_(node) {}

  // At the start, and with each map: who may speak to these replicas, and whom they need not try.
  void introduce();
  // Each second. True: a shard that is led here moves, and goes on sooner if this is called sooner.
  bool move(Now now, Outputs& out);
  void check_invariants(const Shard& shard) const;  // one that is led here

 private:
  void lead(Now now, Shard& shard, replica::Outputs& outputs, Outputs& out);
  [[nodiscard]] bool is_known_to(Now now, const std::vector<ReplicaId>& voters, ReplicaId replica) const;

  const NodeConfig& config_;
  const meta::Placement& placement_;
  const NodeStores& stores_;
  const Neighbours& neighbours_;
  const Leadership& leadership_;
  Files& files_;
  Shards& shards_;
  Proposals& proposals_;
  const StateTransfer& state_transfer_;
  Service& node_;
};

}  // namespace chasqui
