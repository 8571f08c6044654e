// Decides whether the node is ready for clients, when it closes their sessions, and which nodes it needs tunnels to.
#include <algorithm>
#include <iterator>
#include <string>
#include <vector>

#include "core/base/points.h"
#include "core/node/impl.h"

namespace chasqui {
namespace {

// A link that breaks is usually back by then, and the shards of a process that has exited have new leaders.
constexpr Duration tunnel_after = milliseconds(500);

}  // namespace

Readiness Node::readiness() const {
  return impl_->readiness();
}

void Node::route(PeerSend& send) const {
  impl_->route(send);
}

bool Node::Impl::reaches_majority() const {
  const bool has_unstable_link = tunnels_.has_unstable_link();  // It may carry nothing.
  if (!has_unstable_link && leadership_.reaches_majority()) return true;
  // A few nodes may hold the majorities of all shards. Without any path, the known leaders may be outdated.
  if (router_.all_led() && tunnels_.has_link_or_tunnel()) return true;
  if (tunnels_.is_empty() && !has_unstable_link) return false;
  return leadership_.reaches_majority([this](NodeId node) { return tunnels_.has_path(node); });
}

Readiness Node::Impl::readiness() const {
  return {.is_draining = gateway_.is_draining(),
          .lacks_majority = !reaches_majority(),
          .is_forming = is_forming(),
          .lacks_leaders = !ready()};
}

// A node that still leads a shard keeps its sessions, because the nodes that it misses may be down.
void Node::Impl::close_isolated_sessions(Now now, Outputs& out) {
  const bool is_isolated = gateway_.sessions() > 0 && !ready() && !reaches_majority() && shards_led() == 0;
  if (!isolation_.has_lasted(now.mono, is_isolated)) return;
  CHASQUI_MARK("isolation_lasted");
  out.push_back(Note{NoteKind::IsolatedSessionsClosed, {}, {}, gateway_.sessions(), 0});
  gateway_.close_all(std::string(no_majority_reason) + ": try another server", out);
}

// In a small cluster, only a leader itself announces what it leads, so any node may be needed. In a large one, asking
// for every missed node would make the whole cluster dial each node that has failed.
std::vector<NodeId> Node::Impl::nodes_to_tunnel_to(Now now) const {
  std::vector<NodeId> nodes;
  if (neighbours_.missed() == 0) return nodes;
  if (!neighbours_.are_few()) {
    nodes = neighbours_.all();
  } else {
    for (std::uint32_t id = 0; id < router_.shard_end(); ++id) {
      const ShardId shard(id);
      if (router_.of(shard).leader) continue;
      nodes.push_back(router_.last_leader(shard));
      // The news of a successor may not reach this node either.
      if (placement_.cells().contains(shard))
        std::ranges::copy(placement_.replicas_of(shard), std::back_inserter(nodes));
    }
    std::ranges::sort(nodes);
    nodes.erase(std::ranges::unique(nodes).begin(), nodes.end());
  }
  std::erase_if(nodes, [&](NodeId node) {
    return !neighbours_.is_missed(node) || now.mono - neighbours_.missed_since(node) < tunnel_after;
  });
  return nodes;
}

void Node::Impl::path_opened(NodeId node) {
  if (tunnels_.is_open(node)) losses_.peer_runs(node, levels::tunnels);
  for (const Shard* shard : shards_.held()) {
    if (shard->led()) announce(shard->id, node);
  }
}

// Frames on the old path may be lost, and those on the next one may overtake them.
void Node::Impl::path_ended(NodeId node) {
  router_.lost(node);
  asks_.lost(node);
  for (Shard* shard : shards_.held()) {
    if (shard->led()) shard->leading->registry.drop_node(node);
    shards_.touch(shard->id);
  }
}

}  // namespace chasqui
