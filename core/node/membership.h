// Who is in the Raft groups of the shards here: one replica at each of a shard's nodes, with the store that the node
// has now (node_stores.h). A leader brings its Raft group there, one committed change after the other.
#pragma once

#include "core/io.h"
#include "core/meta/placement.h"
#include "core/node/shard.h"

namespace chasqui {

struct NodeConfig;
class Files;
class Leadership;
class NodeStores;
class Proposals;
class Shards;

class Membership {
 public:
  Membership(const NodeConfig& config, const meta::Placement& placement, const NodeStores& stores,
             const Leadership& leadership, Files& files, Shards& shards, Proposals& proposals)
      : config_(config),
        placement_(placement),
        stores_(stores),
        leadership_(leadership),
        files_(files),
        shards_(shards),
        proposals_(proposals) {}

  // At the start, and whenever a node has another store: who may speak to these replicas, and whom they need not try.
  void introduce();
  void move(Now now, Outputs& out);                 // each second
  void check_invariants(const Shard& shard) const;  // one that is led here

 private:
  const NodeConfig& config_;
  const meta::Placement& placement_;
  const NodeStores& stores_;
  const Leadership& leadership_;
  Files& files_;
  Shards& shards_;
  Proposals& proposals_;
};

}  // namespace chasqui
