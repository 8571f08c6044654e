#include "sim/peer_tap.h"

#include <algorithm>

namespace chasqui::sim {
namespace {

constexpr std::size_t asked_most = 2'000;  // the newest: ids grow

}  // namespace

void PeerTap::frame_out(const std::string& bytes, std::vector<Fact>& facts) {
  if (!frame_.ParseFromString(bytes)) {
    facts.push_back(ContractBroken{node_, "it sent a peer bytes that are no PeerFrame"});
    return;
  }
  // A frame in a tunnel counts once, at its sender.
  if (const peer::Tunnel& tunnel = frame_.tunnel(); !tunnel.frame().empty() && tunnel.path(0) == node_ + 1)
    return frame_out(std::string(tunnel.frame()), facts);
  for (const peer::RaftMessage& one : frame_.raft().messages()) message(one, facts);
  if (frame_.has_registration()) {
    std::uint64_t& round = registered_[frame_.registration().shard()];
    const bool is_anew = round != frame_.registration().round();
    round = frame_.registration().round();
    if (is_anew) facts.push_back(SessionsRegistered{node_, ShardId(frame_.registration().shard())});
  }
  for (const peer::Ask& ask : frame_.asks().asks()) {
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
  } else if (message.has_vote() && !message.vote().pre_vote()) {
    facts.push_back(
        VoteLeft{node_, ReplicaId(message.from()), shard, term, ReplicaId(message.from()), durable.term, durable.vote});
  } else if (message.has_vote_result() && message.vote_result().granted() && !message.vote_result().pre_vote()) {
    facts.push_back(
        VoteLeft{node_, ReplicaId(message.from()), shard, term, ReplicaId(message.to()), durable.term, durable.vote});
  }
}

}  // namespace chasqui::sim
