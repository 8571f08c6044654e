// Frames from other nodes, links that come and go, and what nodes do for the cluster each second.
#include <algorithm>
#include <utility>

#include "core/base/points.h"
#include "core/node/impl.h"

namespace chasqui {
namespace {

constexpr std::uint64_t beats_per_announcement = 5;
constexpr std::size_t strangers_max = 65'536;

// These frames may share the rest of their step with the next input. Any other frame takes full effect first.
bool is_chat_traffic(const peer::PeerFrame& frame) {
  return frame.has_raft() || frame.has_asks() || frame.has_answers() || frame.has_tells() || frame.has_notify() ||
         frame.has_notifies() || frame.has_notify_ack() || frame.has_receipts() || frame.has_ephemerals() ||
         frame.has_tunnel();
}

}  // namespace

bool Node::Impl::is_peer(NodeId node) const {
  if (neighbours_.is_near(node)) return true;  // the few are in the cache
  return node != config_.node && placement_.is_member(node) && placement_.is_member(config_.node);
}

// ------------------------------------------------------------------------------------------------------- frames in

void Node::Impl::input(Now now, PeerFrame& in, Outputs& out) {
  // It is from before the change of path, and its sender repeats it like a frame that a broken link has lost.
  if (tunnels_.is_open(in.from) && Tunnels::may_carry(in.bytes)) return;
  take(now, in, out);
}

void Node::Impl::take(Now now, PeerFrame& in, Outputs& out) {
  peer::PeerFrame frame;
  if (!is_peer(in.from) || feature_level_.is_older(in.from) || in.bytes.size() > bounds::peer_frame_bytes_max ||
      !frame.ParseFromString(in.bytes)) {
    out.push_back(Note{NoteKind::PeerFrameDropped, {}, {}, in.from.value(), in.bytes.size()});
    return;
  }
  if (neighbours_.is_large()) correct(in.from, frame);
  if (!is_chat_traffic(frame)) in.more_follow = false;
  switch (frame.body_case()) {
    case peer::PeerFrame::kRaft:
      if (take(now, in.from, *frame.mutable_raft(), out)) in.more_follow = false;
      return;
    case peer::PeerFrame::kNotify: return feed_.take(now, in.from, frame.notify(), out);
    case peer::PeerFrame::kNotifies: return feed_.take(now, in.from, *frame.mutable_notifies(), out);
    case peer::PeerFrame::kNotifyAck: return feed_.take(now, frame.notify_ack());
    case peer::PeerFrame::kReceipts: return receipts_.take(now, in.from, frame.receipts(), out);
    case peer::PeerFrame::kAsks:
      for (const peer::Ask& ask : frame.asks().asks()) take(now, in.from, ask, out);
      return;
    case peer::PeerFrame::kAnswers:
      for (const peer::Answer& answer : frame.answers().answers()) {
        if (answer.has_acked()) {
          receipts_.take(now, answer.acked(), out);
        } else {
          asks_.take(now, in.from, answer, out);
        }
      }
      return;
    case peer::PeerFrame::kLeads: return take(now, in.from, frame.leads(), out);
    case peer::PeerFrame::kTells: return sessions_.take(now, in.from, frame.tells(), out);
    case peer::PeerFrame::kRegistration: return sessions_.take(now, in.from, frame.registration(), out);
    case peer::PeerFrame::kSessionsGone: return sessions_.take(in.from, frame.sessions_gone());
    case peer::PeerFrame::kRenewal: return sessions_.take(now, in.from, frame.renewal());
    case peer::PeerFrame::kRelayedRenewals: return sessions_.take(now, *frame.mutable_relayed_renewals());
    case peer::PeerFrame::kRenewalWanted: return sessions_.take(frame.renewal_wanted());
    case peer::PeerFrame::kRegisterAgain: {
      if (!shards_.may_have_data(frame.register_again().shard())) return;
      const ShardId id(frame.register_again().shard());
      if (router_.of(id).leader == in.from) sessions_.register_all(now, id, out);
      return;
    }
    case peer::PeerFrame::kClock: return take(now, in.from, frame.clock(), out);
    case peer::PeerFrame::kTunnel: return take(now, in, *frame.mutable_tunnel(), out);
    case peer::PeerFrame::kTunnelPaths: return tunnels_.take(now, in.from, frame.tunnel_paths(), out);
    case peer::PeerFrame::kLeaderNews:
      if (!neighbours_.is_large()) break;
      return take(now, in.from, frame.leader_news(), out);
    case peer::PeerFrame::kLeadersSought:
      if (!neighbours_.is_large()) break;
      return take(now, in.from, frame.leaders_sought());
    case peer::PeerFrame::kLevels:
      if (!neighbours_.is_large()) break;
      return feature_level_.told(in.from, frame.levels(), out);
    case peer::PeerFrame::kClusterMap: return stores_.told(now, in.from, frame.cluster_map(), out);
    case peer::PeerFrame::kScrub: return scrub_.frame(now, in.from, frame.scrub());
    case peer::PeerFrame::kVerifyRequest: return verifications_.requested(now, in.from, frame.verify_request(), out);
    case peer::PeerFrame::kVerifyResponse: return verifications_.responded(now, in.from, frame.verify_response());
    case peer::PeerFrame::kSnapshotPull:
      if (frame.snapshot_pull().rejected()) scrub_.copy_rejected(now, ShardId(frame.snapshot_pull().shard()), in.from);
      [[fallthrough]];
    case peer::PeerFrame::kSnapshotChunk:
    case peer::PeerFrame::kSnapshotRefusal: return state_transfer_.frame(now, in.from, frame, out);
    case peer::PeerFrame::kShardHash: return state_check_.told(in.from, frame.shard_hash(), out);
    case peer::PeerFrame::kEphemerals: return ephemeral_.take(now, in.from, frame.ephemerals(), out);
    case peer::PeerFrame::kRelayed: return session_relay_.take(now, frame.relayed(), out);
    case peer::PeerFrame::kShardFiles: {
      Shard* shard = shards_.find(ShardId(frame.shard_files().shard()));
      if (shard != nullptr && !frame.shard_files().are_here()) rows_.write(*shard);  // where its owner looks
      return files_.told(in.from, frame.shard_files(), out);
    }
    case peer::PeerFrame::kBlobOffer: return files_.offered(in.from, frame.blob_offer(), out);
    case peer::PeerFrame::kBlobHeld: return files_.held(now, in.from, frame.blob_held(), out);
    case peer::PeerFrame::kBlobPull:
    case peer::PeerFrame::kBlobPiece: out.push_back(BlobFrame{in.from, std::move(in.bytes)}); return;
    case peer::PeerFrame::kUploadRelay: out.push_back(BlobFrame{in.from, std::move(in.bytes), true}); return;

    case peer::PeerFrame::kHello:  // the link's own
    case peer::PeerFrame::kPing:
    case peer::PeerFrame::kJoin:
    case peer::PeerFrame::kWelcome:
    case peer::PeerFrame::kClosing:
    case peer::PeerFrame::BODY_NOT_SET: break;
  }
  out.push_back(Note{NoteKind::PeerFrameDropped, {}, {}, in.from.value(), in.bytes.size()});
}

bool Node::Impl::take(Now now, NodeId from, peer::RaftFrame& frame, Outputs& out) {
  bool has_role_changed = false;
  for (peer::RaftMessage& message : *frame.mutable_messages()) {
    Shard* shard = shards_.find(ShardId(message.shard()));
    if (shard == nullptr || message.from() != stores_.replica_of(shard->id, from).value()) continue;
    liveness_.screen(from, message);
    if (message.has_append()) replay_.leader_says(shard->id, RaftIndex(message.append().commit()));
    // The library gives no vote while a state comes. Where its source is silent that would be for nothing, and the vote
    // may be the one that is needed: the candidate asks again.
    if (message.has_vote() && shard->replica.installing() && !shard->replica.hears_leader(now)) {
      state_transfer_.vote_wanted(now, shard->id, from, out);
    }
    replica::Outputs outputs;
    shard->replica.receive(now, message, outputs, state_transfer_.may_begin(*shard));
    has_role_changed = has_role_changed || outputs.role_changed || outputs.install.has_value();
    proposals_.take(*shard, outputs, out);
    shards_.touch(shard->id);
  }
  return has_role_changed;
}

void Node::Impl::take(Now now, NodeId from, const peer::Clock& clock, Outputs& out) {
  if (clock.store_level() > 0) feature_level_.peer_store_refuses_older(from, clock.store_level());
  feature_level_.is_confirmed(clock.store_level(), out);
  feature_level_.is_agreed(clock.level_agreed(), out);
  if (clock.older_met()) neighbours_.older_met();
  stores_.says(from, clock.map_version());
  if (clock.map_version() >= stores_.newest_version()) {
    for (const std::uint64_t lost : clock.lost()) feature_level_.store_is_lost(NodeId(lost));
  }
  liveness_.clock_received(now, from, clock);
  for (const std::uint32_t id : clock.resigned()) {  // Without a majority, no successor will announce itself.
    const ShardId shard(id);
    if (router_.of(shard).leader == from) router_.leads(shard, NodeId(), router_.term(shard));
  }
  news_.clock_says(from, clock.news_number());
  clock_.peer_clock(now, from, {clock.wall_ms()});
  leadership_.told(now, from, clock, out);
}

void Node::Impl::take(Now now, PeerFrame& in, peer::Tunnel& tunnel, Outputs& out) {
  const NodeId origin = tunnels_.take(now, in, tunnel, out);
  if (!origin) return;
  PeerFrame carried{origin, std::move(*tunnel.mutable_frame()), in.more_follow};
  take(now, carried, out);
  in.more_follow = carried.more_follow;
}

// ------------------------------------------------------------------------------------------------------------ links

void Node::Impl::input(Now now, PeerReachable& in, Outputs& out) {
  if (!is_peer(in.node)) {
    if (strangers_.size() < strangers_max) strangers_[in.node] = in.level;
    return;
  }
  feature_level_.peer_runs(in.node, in.level);
  losses_.peer_runs(in.node, in.level);
  if (feature_level_.is_older(in.node)) {  // its links refuse it too: it is as good as not there
    PeerUnreachable refused{.node = in.node, .is_refused = true};
    return input(now, refused, out);
  }
  if (leadership_.is_reachable(
          in.node)) {  // a new link in the place of one of which the other may have heard that it broke
    PeerUnreachable broken{in.node};
    input(now, broken, out);
  }
  tunnels_.linked(now, in.node, in.level, out);
  state_transfer_.reachable(now, in.node, out);
  leadership_.reachable(now, in.node);
  neighbours_.reachable(in.node, in.level);
  news_.linked(in.node);
  if (neighbours_.contains(in.node)) repair_.peer_returned(now);
  if (neighbours_.contains(in.node)) leadership_.tell_clock(now, in.node);  // before it can win an election (R7)
  for (Shard* shard : shards_.held()) {
    shard->replica.reconnected(now, in.node);
    shard->replica.link(stores_.replica_of(shard->id, in.node), true);
    shards_.touch(shard->id);
    if (shard->led()) announce(shard->id, in.node);
  }
  if ((config_.is_new_store || placement_.domains() == 1) && !neighbours_.is_large()) {
    feature_level_.refuse_older_in_store([this](NodeId node) { return leadership_.is_reachable(node); }, out);
  }
}

void Node::Impl::input(Now now, PeerUnreachable& in, Outputs& out) {
  strangers_.erase(in.node);
  if (!is_peer(in.node)) return;
  state_transfer_.unreachable(now, in.node, in.is_dead, out);
  leadership_.unreachable(now, in.node);
  clock_.forget_peer(now, in.node);
  neighbours_.unreachable(now, in.node);
  tunnels_.unlinked(now, in, out);
  if (!tunnels_.is_open(in.node)) path_ended(in.node);
  for (Shard* shard : shards_.held()) {
    const ReplicaId peer = stores_.replica_of(shard->id, in.node);
    shard->replica.link(peer, false);
    if (in.is_dead || CHASQUI_CANARY("cut_taken_for_death")) shard->replica.peer_gone(now, peer);
    shards_.touch(shard->id);
  }
}

// ------------------------------------------------------------------------------------------------- each second

void Node::Impl::beat(Now now, Outputs& out) {
  beat_due_ = now.mono + Liveness::clock_interval;
  ++beats_;
  health_.end_second(now.mono, out);
  leadership_.judge_disk(now, out);
  leadership_.tell_clock(now);
  leadership_.knock(now);
  tunnels_.beat(now, nodes_to_tunnel_to(now), out);
  close_isolated_sessions(now, out);
  news_.seek(now, [this](ShardId shard) { return waits_for(shard); });
  const auto is_linked = [this](NodeId node) { return leadership_.is_reachable(node); };
  if (neighbours_.is_large()) feature_level_.gather(is_linked, out);
  sessions_.schedule_renewal(now, tick_);
  if (beats_ % beats_per_announcement == 0) {
    if (!neighbours_.is_large()) feature_level_.refuse_older_in_store(is_linked, out);
    log_keeper_.release(now, out);
    state_transfer_.forget_finished_copies(now);
    for (Shard* shard : shards_.held()) {
      if (!shard->led()) continue;
      shard->leading->registry.expire(config_.node, now);
      shards_.touch(shard->id);  // a quiesced shard must also report the presence of expired sessions
      announce(shard->id);
    }
  }
  if (!replay_.is_over()) {  // a replica may have quiesced while other logs were still being replayed
    for (const Shard* shard : shards_.held()) {
      shards_.touch(shard->id);
      // No entry arrives through a tunnel, so that replica would keep the node unready until the partition heals.
      if (proposals_.committed() == 0 && tunnels_.is_open(router_.of(shard->id).leader)) replay_.forget(shard->id);
    }
  }
  map_changes_.beat(now, out);
  move_replicas(now, out);
  leadership_.balance(now, out);
}

}  // namespace chasqui
