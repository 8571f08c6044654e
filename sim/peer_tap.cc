#include "sim/peer_tap.h"

#include <algorithm>

#include "sim/node_index.h"

namespace chasqui::sim {
namespace {

constexpr std::size_t asked_most = 2'000;  // the newest: ids grow

bool is_control_frame(const peer::PeerFrame& frame) {
  return frame.has_clock() || frame.has_leads() || frame.has_leader_news() || frame.has_leaders_sought() ||
         frame.has_levels() || frame.has_cluster_map() || frame.has_tunnel() || frame.has_tunnel_paths() ||
         std::ranges::any_of(frame.asks().asks(), &peer::Ask::has_map_wish);
}

}  // namespace

void PeerTap::frame_out(const VirtualNode& sender, const PeerSend& send, std::vector<Fact>& facts) {
  // A frame in a tunnel counts once, at its sender.
  const auto carries_own_frame = [this] {
    return !frame_.tunnel().frame().empty() && node_index(frame_.tunnel().path(0)) == node_;
  };
  if (!frame_.ParseFromString(send.bytes) ||
      (carries_own_frame() && !carried_.ParseFromString(frame_.tunnel().frame()))) {
    facts.push_back(ContractBroken{node_, "it sent a peer bytes that are no PeerFrame"});
    return;
  }
  read({node_, node_index(send.to.value()), &frame_, sender.level, sender.store_level}, facts);
  if (!carries_own_frame()) return;
  if (carried_.has_raft() || carried_.has_clock() || carried_.has_snapshot_chunk())
    facts.push_back(ContractBroken{node_, "it sent a Raft, Clock or snapshot frame through a tunnel"});
  read({node_, node_index(*frame_.tunnel().path().rbegin()), &carried_, sender.level, sender.store_level}, facts);
}

void PeerTap::read(ControlFrameSent sent, std::vector<Fact>& facts) {
  const peer::PeerFrame& frame = *sent.frame;
  if (is_control_frame(frame)) facts.push_back(sent);
  for (const peer::RaftMessage& one : frame.raft().messages()) message(one, facts);
  if (frame.has_registration()) {
    std::uint64_t& round = registered_[frame.registration().shard()];
    const bool is_anew = round != frame.registration().round();
    round = frame.registration().round();
    if (is_anew) facts.push_back(SessionsRegistered{node_, ShardId(frame.registration().shard())});
  }
  for (const peer::Ask& ask : frame.asks().asks()) {
    if (ask.id() == 0) continue;
    if (reports_heartbeats_ && ask.has_api()) facts.push_back(ApiQueryLeft{node_, ShardId(ask.shard())});
    const std::uint64_t times = ++asked_[ask.id()];
    if (times > 1) facts.push_back(AskRepeated{node_, ask.id(), times});
    if (asked_.size() > asked_most) asked_.erase(asked_.begin());
  }
}

void PeerTap::message(const peer::RaftMessage& message, std::vector<Fact>& facts) {
  const ShardId shard(message.shard());
  const RaftTerm term(message.term());
  if (reports_heartbeats_ && message.has_append() && message.append().entries().empty()) {
    facts.push_back(HeartbeatLeft{node_, shard, RaftIndex(message.append().commit())});
  }
  Said& said = said_[message.shard()];
  const ReplicaImage* disk = log_.durable(shard);
  const HardState durable = disk == nullptr ? HardState() : disk->hard_state;
  if (message.has_append() || message.has_install()) {
    if (term <= said.led) return;
    said.led = term;
    LeaderSpoke spoke{node_, shard, term, durable.term, {}, {}};
    const SimLog::View log = log_.view(shard);
    spoke.first = log.first;
    spoke.terms.reserve(log.entries.size());
    for (const LogEntry& entry : log.entries) spoke.terms.push_back(entry.term);
    facts.push_back(std::move(spoke));
  } else if (message.has_append_result()) {
    const RaftIndex last(message.append_result().last_index());
    if (message.append_result().rejected() != 0) {
      const SimLog::View log = log_.view(shard);
      const RaftIndex log_last(log.first.value() + log.entries.size() - 1);
      const RaftIndex rejected(message.append_result().rejected());
      facts.push_back(RejectionLeft{node_, shard, term, rejected, last, log_last});
      return;
    }
    if (term == said.result_term && last <= said.result) return;
    said.result_term = term;
    said.result = last;
    // An entry that takes the place of another is there once its own write is done.
    RaftIndex durable_last = log_.last_index(shard);
    const LogEntry* entry = log_.entry(shard, last);
    const bool is_replaced = entry != nullptr && !log_.holds(shard, last, entry->term);
    if (is_replaced) durable_last = std::min(durable_last, RaftIndex(last.value() - 1));
    facts.push_back(ResultLeft{node_, shard, term, last, durable.term, durable_last});
  } else if (message.has_timeout_now()) {
    facts.push_back(HandoverBegan{node_, node_index(node_of(ReplicaId(message.to())).value()), shard});
  } else if (message.has_vote() && !message.vote().pre_vote()) {
    facts.push_back(
        VoteLeft{node_, ReplicaId(message.from()), shard, term, ReplicaId(message.from()), durable.term, durable.vote});
  } else if (message.has_vote_result() && message.vote_result().granted() && !message.vote_result().pre_vote()) {
    facts.push_back(
        VoteLeft{node_, ReplicaId(message.from()), shard, term, ReplicaId(message.to()), durable.term, durable.vote});
  }
}

}  // namespace chasqui::sim
