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

PeerOut& PeerOutbox::to(NodeId node) {
  if (auto held = held_.extract(node)) return peers_.insert(std::move(held)).position->second;
  return peers_[node];
}

PeerOut& PeerOutbox::before_tick(NodeId node, Now now) {
  if (const auto leaving = peers_.find(node); leaving != peers_.end()) return leaving->second;
  const Duration period = std::min(limit_ms(limits_.mark_linger_ms), BackgroundTick::interval);
  held_due_ = earlier(held_due_, tick_.round_up(now.mono, period, Duration{-period.ns / 5}));
  ++held_items_;
  return held_[node];
}

// Who leads comes first, then our sessions, then what is asked of them. An answer that says a session is registered
// precedes what that session is told.
void PeerOutbox::flush(Now now, const Stamp& stamp, Outputs& out) {
  if (held_due_ <= now.mono || held_items_ >= held_max) peers_.merge(held_);
  if (held_.empty()) {
    held_due_ = MonoTime::never();
    held_items_ = 0;
  }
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
  CHASQUI_ASSERT(held_.empty() || held_due_ != MonoTime::never(), "held frames leave at some time");
  for (const auto& [node, peer] : held_) {
    CHASQUI_ASSERT(!peers_.contains(node), "no frame overtakes a held one");
    CHASQUI_ASSERT(peer.raft.messages().empty() && peer.answers.answers().empty() && peer.tells.empty(),
                   "replication, responses and pushes are never held");
  }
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
