#include "core/node/messaging/pending_acks.h"

#include "core/base/check.h"

namespace chasqui {

void PendingAcks::add(Now now, const gateway::Request& request) {
  const client::Ack& ack = request.frame.ack();
  const auto conversation = ConversationId::parse(ack.conversation());
  if (!conversation || !conversation->may_have_member(request.user)) return;
  const std::pair key(request.session, *conversation);
  if (acks_.size() == acks_max && !acks_.contains(key)) return;
  const MonoTime due = now.mono + repeat_after;
  if (acks_.empty()) sweep_due_ = due;
  acks_[key] = {request.user, request.device,      request.request_id,   ack.delivered_seq(), ack.read_seq(),
                due,          ack.history_epoch(), ack.read_is_private()};
}

void PendingAcks::confirmed(SessionId session, std::uint64_t request_id, const client::Acked& acked) {
  const auto conversation = ConversationId::parse(acked.conversation());
  const auto found = conversation ? acks_.find({session, *conversation}) : acks_.end();
  if (found == acks_.end()) return;
  const Pending& pending = found->second;
  const bool is_covered = acked.delivered_seq() >= pending.delivered && acked.read_seq() >= pending.read;
  if (is_covered || (request_id != 0 && request_id == pending.request_id)) acks_.erase(found);
}

std::vector<std::pair<ShardId, gateway::Request>> PendingAcks::take_due(Now now, const router::Router& router,
                                                                        const gateway::Gateway& gateway) {
  std::vector<std::pair<ShardId, gateway::Request>> due;
  if (now.mono < next_deadline()) return due;
  sweep_due_ = now.mono + seconds(1);
  for (auto next = acks_.begin(); next != acks_.end() && due.size() < repeats_per_second_max;) {
    const auto& [session, conversation] = next->first;
    Pending& pending = next->second;
    CHASQUI_ASSERT(pending.repeats <= repeats_max, "an Ack is not repeated forever");
    const bool is_due = pending.due <= now.mono;
    if (is_due && (pending.repeats == repeats_max || !gateway.belongs(session, pending.user))) {
      next = acks_.erase(next);
      continue;
    }
    ++next;
    if (!is_due) continue;
    const router::Route route = router.of_conversation(conversation);
    if (!route.leader) continue;
    ++pending.repeats;
    pending.due = now.mono + repeat_after;
    gateway::Request request{session, pending.request_id, pending.user, pending.device, now.mono, now.mono, {}, {}};
    request.frame.set_request_id(pending.request_id);
    client::Ack& ack = *request.frame.mutable_ack();
    ack.set_conversation(conversation.str());
    ack.set_delivered_seq(pending.delivered);
    ack.set_read_seq(pending.read);
    ack.set_history_epoch(pending.history_epoch);
    ack.set_read_is_private(pending.read_is_private || gateway.reads_private(session));
    due.emplace_back(route.shard, std::move(request));
  }
  return due;
}

}  // namespace chasqui
