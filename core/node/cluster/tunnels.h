// Carries requests and the feed between two nodes that have no link, through nodes that have (docs/decisions/0069).
//
//   1. Each second, a node asks its peers for paths to the nodes that it needs and cannot reach.
//   2. A peer offers its own link or tunnel to such a node.
//   3. The node opens a tunnel on an offered path. Both ends then send a frame each second, or the tunnel expires.
//
// A tunnel has one path and one ID, and each frame names both. The nodes in between keep no state, and frames stay in
// order. As on a link whose queue is full, a frame may be lost.
//
// A link that keeps breaking counts as missing until it has lasted for a few seconds. While a tunnel is open, the
// frames that it could carry are dropped if they arrive on such a link, so the two paths never mix.
//
// Raft, snapshots and Clock frames never use a tunnel. Elections, leases and failure detection therefore depend on
// links alone.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string_view>
#include <vector>

#include "core/io.h"
#include "proto/peer.pb.h"

namespace chasqui {

struct NodeConfig;
class Neighbours;
class PeerOutbox;

class Tunnels {
 public:
  static constexpr int relays_max = 5;   // nodes between the two ends
  static constexpr int wanted_max = 64;  // in one request for paths
  static constexpr Duration timeout = seconds(4);

  class Owner {
   public:
    [[nodiscard]] virtual bool is_peer(NodeId node) const = 0;
    // Both are called when the tunnel's state has already changed.
    virtual void path_opened(NodeId node) = 0;
    virtual void path_ended(NodeId node) = 0;

   protected:
    ~Owner() = default;
  };

  // All references must outlive this object. `first_id` is random, so that no ID of an earlier run is used again.
  Tunnels(const NodeConfig& config, const Neighbours& neighbours, PeerOutbox& peers, Owner& owner,
          std::uint64_t first_id)
      : config_(config), neighbours_(neighbours), peers_(peers), owner_(owner), last_id_(first_id) {}

  void linked(Now now, NodeId node, std::uint32_t level, Outputs& out);
  void unlinked(Now now, const PeerUnreachable& link, Outputs& out);
  void forget(NodeId node, Outputs& out);  // It is no longer a member.

  // Called each second. `wanted` are the nodes that this node needs and has no link to.
  void beat(Now now, std::vector<NodeId> wanted, Outputs& out);
  void take(Now now, NodeId from, const peer::TunnelPaths& paths, Outputs& out);
  // `received` is the frame that contains `tunnel`, and is consumed if this node only forwards it. Returns the tunnel's
  // other end if `tunnel.frame()` is for this node, and otherwise 0.
  [[nodiscard]] NodeId take(Now now, PeerFrame& received, const peer::Tunnel& tunnel, Outputs& out);
  // Redirects the frame if its destination has an open tunnel and its kind may use one.
  void route(PeerSend& send) const;

  [[nodiscard]] bool is_open(NodeId node) const;
  [[nodiscard]] bool has_path(NodeId node) const { return has_stable_link(node) || is_open(node); }
  [[nodiscard]] bool has_link_or_tunnel() const { return !links_.empty() || count_open() > 0; }
  [[nodiscard]] bool has_unstable_link() const;
  [[nodiscard]] bool is_empty() const { return tunnels_.empty(); }
  [[nodiscard]] std::size_t count_open() const;
  [[nodiscard]] static bool may_carry(std::string_view frame);
  void check_invariants() const;

 private:
  using Path = std::vector<NodeId>;  // from the first relay to the other end
  struct Link {
    std::uint32_t level = 0;  // of the peer
    MonoTime since;
    bool is_stable = true;
  };
  struct Breaks {
    std::uint32_t count = 0;  // each soon after the one before
    MonoTime last_at;
  };
  struct Tunnel {
    std::uint64_t id = 0;
    Path path;
    MonoTime expires_at;
    bool is_open = false;  // Otherwise the other end has not responded yet.
  };

  [[nodiscard]] bool is_supported() const;
  [[nodiscard]] bool has_stable_link(NodeId node) const;
  [[nodiscard]] bool is_on_probation(NodeId node) const;
  [[nodiscard]] bool can_relay(NodeId node) const;
  [[nodiscard]] bool may_have_tunnel(NodeId node) const;
  [[nodiscard]] bool is_valid(const Path& path) const;
  [[nodiscard]] std::vector<NodeId> next_advisers();
  void ask_for_paths(const std::vector<NodeId>& wanted);
  void offer_path(NodeId to, NodeId wanted, peer::TunnelPaths& response);
  void begin(Now now, Path path);
  void accept(Now now, std::uint64_t id, Path path, Outputs& out);
  void open(Tunnel& tunnel, Outputs& out);
  void close(NodeId node, Outputs& out);
  void change_path(NodeId node);
  void address(const Tunnel& tunnel, peer::Tunnel& frame) const;
  peer::Tunnel& send_empty_frame(const Tunnel& tunnel);

  const NodeConfig& config_;
  const Neighbours& neighbours_;
  PeerOutbox& peers_;
  Owner& owner_;
  std::uint64_t last_id_;
  std::map<NodeId, Link> links_;
  std::map<NodeId, Breaks> breaks_;   // of the last minute
  std::set<NodeId> refused_;          // by this node or by that one, since their last link
  std::map<NodeId, Tunnel> tunnels_;  // by the other end
  std::map<NodeId, Path> offers_;     // the shortest path to each node since the last beat
  NodeId last_adviser_;
  std::size_t wanted_offset_ = 0;
};

}  // namespace chasqui
