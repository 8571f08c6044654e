#include "core/node/peer_outbox.h"
#include "core/base/check.h"

namespace chasqui {
namespace {

// One repeated field as as many frames as it takes; `own` gives a frame's field.
template <class Repeated, class Own>
void in_parts(NodeId to, Repeated& elements, Own own, Outputs& out) {
  peer::PeerFrame frame;
  std::size_t bytes = 0;
  for (auto& element : elements) {
    const std::size_t size = element.ByteSizeLong();
    if (bytes > 0 && bytes + size > frame_bytes_aimed_at) {
      out.push_back(PeerSend{to, frame.SerializeAsString()});
      frame.Clear();
      bytes = 0;
    }
    bytes += size + 8;
    own(frame)->Add()->Swap(&element);
  }
  if (bytes > 0) out.push_back(PeerSend{to, frame.SerializeAsString()});
}

}  // namespace

// Who leads comes first, then our sessions, then what is asked of them. An answer that says a session is registered
// precedes what that session is told.
void PeerOutbox::flush(const Stamp& stamp, Outputs& out) {
  for (auto& [node, peer] : peers_) {
    const NodeId to = node;
    in_parts(
        to, *peer.leads.mutable_shards(), [](peer::PeerFrame& f) { return f.mutable_leads()->mutable_shards(); }, out);
    for (const peer::PeerFrame& frame : peer.first) out.push_back(PeerSend{to, frame.SerializeAsString()});
    in_parts(
        to, *peer.raft.mutable_messages(), [](peer::PeerFrame& f) { return f.mutable_raft()->mutable_messages(); },
        out);
    in_parts(to, *peer.asks.mutable_asks(), [](peer::PeerFrame& f) { return f.mutable_asks()->mutable_asks(); }, out);
    in_parts(
        to, *peer.answers.mutable_answers(), [](peer::PeerFrame& f) { return f.mutable_answers()->mutable_answers(); },
        out);
    for (const peer::PeerFrame& frame : peer.before_tells) out.push_back(PeerSend{to, frame.SerializeAsString()});
    for (auto& [shard, tells] : peer.tells) flush_tells(to, shard, tells, stamp, out);
    for (const peer::PeerFrame& frame : peer.others) out.push_back(PeerSend{to, frame.SerializeAsString()});
  }
  peers_.clear();
}

// A shard's Tells may be many in one step: each part has a number of its own.
void PeerOutbox::flush_tells(NodeId to, ShardId shard, peer::Tells& tells, const Stamp& stamp, Outputs& out) {
  peer::Tells part;
  std::size_t bytes = 0;
  const auto leave = [&] {
    const auto next = stamp(shard, to);
    if (!next) return;
    part.set_shard(static_cast<std::uint32_t>(shard.value()));
    part.set_round(next->round);
    part.set_number(next->number);
    peer::PeerFrame frame;
    frame.mutable_tells()->Swap(&part);
    out.push_back(PeerSend{to, frame.SerializeAsString()});
    part.Clear();
    bytes = 0;
  };
  for (peer::Tell& tell : *tells.mutable_tells()) {
    const std::size_t size = tell.ByteSizeLong();
    if (bytes > 0 && bytes + size > frame_bytes_aimed_at) leave();
    bytes += size + 8;
    part.add_tells()->Swap(&tell);
  }
  leave();
}

void PeerOutbox::check_invariants(NodeId self) const {
  for (const auto& [node, peer] : peers_) {
    CHASQUI_ASSERT(node != self || peer.asks.asks().empty(), "a leader at this node is asked by a call");
    CHASQUI_ASSERT(node != self || (peer.answers.answers().empty() && peer.tells.empty()), "and answers by one");
    for (const auto& [shard, tells] : peer.tells)
      CHASQUI_ASSERT(!tells.tells().empty(), "no number is spent on nothing");
    for (const peer::RaftMessage& message : peer.raft.messages()) {
      CHASQUI_ASSERT(node_of(ReplicaId(message.from())) == self, "a node speaks for its own replicas");
    }
  }
}

}  // namespace chasqui
