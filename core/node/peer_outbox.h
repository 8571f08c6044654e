// What leaves for other nodes at the end of a step, in few frames and in the right order.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "core/base/background_tick.h"
#include "core/base/bounds.h"
#include "core/gateway/registry.h"
#include "core/io.h"
#include "proto/peer.pb.h"

namespace chasqui {

// What is gathered for one peer leaves in frames of about this size: below peer_frame_bytes_max with any one element.
inline constexpr std::size_t frame_bytes_aimed_at = 1024 * 1024;

// What leaves for one peer at the end of a step.
struct PeerOut {
  peer::Leads leads;
  std::vector<peer::PeerFrame> first;  // before any ask
  peer::RaftFrame raft;
  peer::Asks asks;
  peer::Answers answers;
  std::vector<peer::PeerFrame> before_tells;
  std::map<ShardId, peer::Tells> tells;
  std::vector<peer::PeerFrame> others;
};

class PeerOutbox {
 public:
  static constexpr std::size_t held_max = 1'024;

  // Both arguments must outlive this object.
  PeerOutbox(const Limits& limits, const BackgroundTick& tick) : limits_(limits), tick_(tick) {}

  PeerOut& to(NodeId node);
  // For one item that may be late or lost. It leaves with the next other frame to that node, and at the latest shortly
  // before the next background tick, so that the receiver can still propose it in that tick.
  PeerOut& before_tick(NodeId node, Now now);
  [[nodiscard]] MonoTime next_deadline() const { return held_due_; }
  // Says nothing, so that there is a link. Every program takes it.
  void knock(NodeId node) { to(node).first.emplace_back().mutable_leads(); }
  // `stamp`: the number of the next Tells of a shard to that node; nullopt: it is not led here any more.
  using Stamp = std::function<std::optional<gateway::Registry::Stamp>(ShardId, NodeId)>;
  void flush(Now now, const Stamp& stamp, Outputs& out);
  void check_invariants(NodeId self) const;  // before flush()

 private:
  static void flush_tells(NodeId to, ShardId shard, peer::Tells& tells, const Stamp& stamp, Outputs& out);

  const Limits& limits_;
  const BackgroundTick& tick_;
  std::map<NodeId, PeerOut> peers_;  // these leave at the end of the step
  std::map<NodeId, PeerOut> held_;   // no node is in both maps
  std::size_t held_items_ = 0;       // added since held_ was last empty; fewer than held_max between steps
  MonoTime held_due_ = MonoTime::never();
};

}  // namespace chasqui
