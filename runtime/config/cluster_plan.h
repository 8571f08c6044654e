// What a configuration means for the processes of a cluster: who is in it, under which numbers, and how they trust.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/base/member.h"
#include "core/meta/placement.h"
#include "net/address.h"
#include "net/peer/peer_links.h"
#include "proto/peer.pb.h"
#include "proto/state.pb.h"
#include "runtime/config/config.h"

namespace chasqui {

// Who is in the cluster, as every process of it computes it.
struct ClusterPlan {
  std::optional<std::string> cluster;  // 16 bytes; none: it stands alone, and its store knows its own
  ProcessId process;
  std::vector<NodeId> nodes;        // of this process
  std::vector<Member> members;      // all nodes with which the cluster was made; empty: one, or it has joined
  std::vector<PeerProcess> others;  // removed ones too
  std::optional<Endpoint> listen_peers;
  // Which processes share a zone, whatever it is called, as "1,2;3;4,5". Empty: all do. With several regions, their
  // processes follow in the same form, after a "/".
  std::string zones;
  std::vector<std::string> region_names;  // by Member::region; region 0 is that of the lowest node ID
  // In a large cluster those that have a neighbour of a node here (core/meta/neighbours.h), sorted. Empty: all.
  std::vector<ProcessId> neighbours;

  [[nodiscard]] bool is_neighbour(ProcessId other) const;
};
// Of a configuration that check_cluster() has passed. `nodes_per_process`: what was decided at the first start.
[[nodiscard]] ClusterPlan plan_cluster(const Config& config, std::uint64_t nodes_per_process);

// Of a process that has joined, or has stood alone until it invited others: as its file MEMBER says.
[[nodiscard]] absl::StatusOr<ClusterPlan> plan_member(const Config& config, const peer::Welcome& member);

// Where it listens to be reached at that address: cluster.listen_peers, else the address, or all of them for a name.
[[nodiscard]] absl::StatusOr<Endpoint> listen_endpoint_for(const std::string& address, const Config& config);

// For ClusterPlan::others, once the map names processes. An address in cluster.peers counts before the map's.
[[nodiscard]] std::vector<PeerProcess> others_of(ProcessId process, const state::ClusterMap& map, const Config& config);

// For ClusterPlan::neighbours of that process, once its store has said how many shards there are.
[[nodiscard]] std::vector<ProcessId> neighbours_of(ProcessId process, const meta::Placement& placement);

// 32 hex digits are the id itself, a name is hashed.
[[nodiscard]] std::string cluster_id_bytes(const std::string& id);

// The peers' TLS, if it is configured.
[[nodiscard]] absl::StatusOr<std::shared_ptr<PeerTls>> load_peer_tls(const Config& config);

}  // namespace chasqui
