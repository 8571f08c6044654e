// What a process of a cluster must not forget of it, in the file CLUSTER of its data directory: how many nodes it has,
// its zones, and which store each node has (R3 e): the one that it was first met with, or that the cluster map names
// since (core/node/cluster/node_stores.h).
//
//   chasqui cluster
//   version 4
//   nodes_per_process 1
//   whole_map 0801..  the cluster map in hex, once it names processes; without this line the file is of version 3
//   zones 1,2;3;4,5   the processes of each; without this line either, of version 2
//   map 1             version of the cluster map; without this one too, of version 1
//   store 2 3f..      node, and 32 hex digits
//   store 3 a0.. 1    and the version of the map that brought it
//   crc32c 89abcdef   of all lines before
//
// A node whose disk was wiped, or put back from an old image, would vote without knowing what it had promised: its
// peers refuse it until an operator has said that its store was lost.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "net/peer/peer_hello.h"

namespace chasqui {

class PeerMemory {
 public:
  // Reads the file; there is none: as if it said nothing. DataLoss: damaged.
  static absl::StatusOr<PeerMemory> open(const std::string& directory);

  // 0: not decided yet.
  [[nodiscard]] std::uint64_t nodes_per_process() const { return nodes_per_process_; }
  // Where shards lie follows from both: the first start decides. FailedPrecondition: it decided otherwise.
  [[nodiscard]] absl::Status decide(std::uint64_t nodes, const std::string& zones);

  // FailedPrecondition: a node of it was met with another store.
  [[nodiscard]] absl::Status check(const PeerIdentity& peer) const;
  // Whether the peer has quarantined exactly the store that is known for `node`, and so asks for a repair.
  [[nodiscard]] bool awaits_repair(const PeerIdentity& peer, NodeId node) const;
  // Durable when it returns OK. Nothing new: writes nothing.
  [[nodiscard]] absl::Status remember(const PeerIdentity& peer);

  [[nodiscard]] std::map<NodeId, std::string> stores() const;
  // Whether the store of `node` is known from a link to it, and not from the cluster map.
  [[nodiscard]] bool has_met(NodeId node) const { return stores_.contains(node) && stores_.at(node).since == 0; }

  // A state.ClusterMap, as the nodes of this process gave it to be kept; empty: none did. Durable when it returns OK.
  [[nodiscard]] std::string map() const;
  [[nodiscard]] absl::Status keep_map(const std::string& map);
  // The map is of the store that was here before, if it names another one for this node: then it is forgotten,
  // unless it says who is in the cluster.
  void begin(NodeId self, const std::string& store);

  // Returns an error if the file has been damaged or deleted since it was written. write() then restores it.
  [[nodiscard]] absl::Status verify_file() const;
  [[nodiscard]] absl::Status write() const;

 private:
  explicit PeerMemory(std::string directory) : directory_(std::move(directory)) {}
  [[nodiscard]] absl::Status parse(const std::string& text);
  [[nodiscard]] std::string to_text() const;

  std::string directory_;
  std::uint64_t nodes_per_process_ = 0;
  std::string zones_;  // as ClusterPlan has them
  struct Known {
    std::string store;        // 16 bytes
    std::uint64_t since = 0;  // version of the map that brought it; 0: it was first met with it
  };
  std::uint64_t map_version_ = 0;
  std::string whole_map_;  // empty: it names nothing but stores
  std::map<NodeId, Known> stores_;
};

}  // namespace chasqui
