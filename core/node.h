// The whole server as one deterministic, I/O-free state machine (design_reference.md, The core's contract).
//
// Driven, never calling out but to its Store: the owner feeds inputs in, carries outputs out, and feeds a Tick when
// next_deadline() has come. The same store contents, log image, seed and sequence of (now, input) give the same
// outputs, byte for byte. Total: every input is legal at any time. Long work is divided into short steps.
//
//   Node node(config, store, log_image, seed);
//   Outputs outputs;
//   node.step(now, Tick{}, outputs);          // the first step starts the shards
//   ... carry out `outputs`, wait for something or for node.next_deadline(), step again
#pragma once

#include <map>
#include <memory>
#include <string_view>
#include <vector>

#include "core/base/account_policy.h"
#include "core/base/bounds.h"
#include "core/base/ids.h"
#include "core/base/levels.h"
#include "core/base/member.h"
#include "core/base/now.h"
#include "core/base/random.h"
#include "core/io.h"
#include "core/node_sizes.h"
#include "core/node_watch.h"
#include "core/readiness.h"
#include "core/store.h"

namespace chasqui {

namespace meta {
class MapCache;
}

struct NodeConfig {
  NodeId node{1};
  // All nodes with which the cluster was made, `node` among them; empty: it stood alone. The same everywhere. Once
  // `cluster_map` names processes, it says who there is.
  std::vector<Member> members;
  ShardCount shards;
  std::string cluster = std::string(16, '\0');  // 16 bytes
  std::string cluster_map;                      // the last KeepClusterMap that was answered; empty: none was
  std::string version = "chasqui";              // told to clients
  Limits limits;
  std::uint32_t level = levels::newest;  // it runs as a program that applies no higher one (core/base/levels.h)
  bool confirms_upgrades = false;        // the level rises only after a RaiseLevelCall, at any node
  ClockRecord clock;                     // the last NodeWatch::clock that the owner has saved
  bool repairs = true;        // a damaged store is replaced without an operator (core/node/integrity/repair.h)
  std::string rebuilt_store;  // the ID of this node's store if it replaces a quarantined one; otherwise empty
  bool is_new_store = false;  // created by this start, so the feature level rises as soon as all nodes are connected
  AccountPolicy accounts = {};
  std::vector<std::string> region_names = {};  // by the region of `members`; empty: they have no names
  bool is_archived = false;                    // its process runs a continuous backup, and steps ArchiveProgress
  DataState data = DataState::Trusted;         // until the first ArchiveProgress
  std::uint64_t disk_bytes = std::uint64_t{64} << 30;  // this core node's share of the disk
  std::shared_ptr<meta::MapCache> maps = nullptr;      // to share cluster maps with other nodes; it changes no output
};

struct AppliedEntry {
  ShardId shard;
  RaftIndex index;
};

class Node {
 public:
  // `log` holds a ReplicaImage for each shard that has ever lived in this store. A store without any is a new cluster
  // of one node: its shards are bootstrapped by the first step.
  Node(const NodeConfig& config, Store& store, std::vector<ReplicaImage> log, const Seed& seed);
  ~Node();
  Node(const Node&) = delete;
  Node& operator=(const Node&) = delete;

  void step(Now now, Input input, Outputs& out);

  // When step(Tick) is due next; may be early, never late. never(): only an input can bring work.
  [[nodiscard]] MonoTime next_deadline() const;

  // Every shard of its region is led by a leader that has committed an entry of its own term, so that reads and writes
  // are served, and what was committed when this node started is applied: the next leader to die need not wait for it.
  [[nodiscard]] bool ready() const;
  // True while a new cluster waits for its first feature level, without which it accepts no files.
  [[nodiscard]] bool is_forming() const;
  [[nodiscard]] bool is_peer(NodeId node) const;  // another member of the cluster
  // Returns the leader of the user's shard if a session's first message is a Hello, or else 0. Any node can serve the
  // session, but that one needs the fewest frames between nodes.
  [[nodiscard]] NodeId best_node_for(std::string_view first_message) const;

  // It and the nodes that it has links or tunnels to hold more than half of its region's replicas, or lead all of its
  // shards. Otherwise it can do little or nothing.
  [[nodiscard]] bool reaches_majority() const;
  [[nodiscard]] Readiness readiness() const;
  // Redirects a frame that the driver has made itself, if its destination can be reached only through a tunnel.
  void route(PeerSend& send) const;
  [[nodiscard]] std::size_t shards_led() const;
  // After Drain: nothing is led here any more that somebody else could lead.
  [[nodiscard]] bool handed_over() const;
  // Bytes that all sessions, queues and tails hold, roughly: for metrics and I26.
  [[nodiscard]] std::uint64_t memory_bytes() const;
  // Looks at every session and shard: not for each step.
  [[nodiscard]] NodeSizes sizes() const;
  // Likewise.
  [[nodiscard]] NodeWatch watch(Now now) const;
  [[nodiscard]] ShardStanding standing(ShardId shard) const;
  [[nodiscard]] NodePerformance performance() const;
  [[nodiscard]] std::map<CellId, CellWork> cell_work() const;
  [[nodiscard]] VerificationStatus verification() const;
  [[nodiscard]] std::vector<ReplicaPosition> replica_positions(Now now) const;
  // Where this user has sessions; known to the leader of their shard alone.
  [[nodiscard]] std::vector<NodeId> nodes_of(UserId user) const;
  // Gives the store what it lacks of what was applied: for an owner that reads there itself.
  void write_rows();
  // What was applied in the last step, in this order; the store may not have it yet.
  [[nodiscard]] const std::vector<AppliedEntry>& applied() const;

 private:
  class Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace chasqui
