// Carries an Ack from its gateway into the log, and its confirmation back.
#include <utility>

#include "core/base/check.h"
#include "core/node.h"
#include "core/node/accounts/sessions.h"
#include "core/node/answers.h"
#include "core/node/messaging/receipts.h"
#include "core/node/peer_outbox.h"
#include "core/node/replication/prefetcher.h"
#include "core/node/service.h"
#include "core/node/shards.h"

namespace chasqui {

void Receipts::ack(Now now, gateway::Request& in, ShardId id) {
  pending_acks_.add(now, in);
  forward_ack(now, in, id);
}

void Receipts::repeat_acks(Now now) {
  for (auto& [shard, request] : pending_acks_.take_due(now, router_, gateway_)) {
    if (!sessions_.is_in_doubt(request.user)) forward_ack(now, request, shard);
  }
}

void Receipts::forward_ack(Now now, gateway::Request& in, ShardId id) {
  const router::Route route = router_.of(id);
  if (route.here) {
    auto request = part_of(in);
    request->asker.node = config_.node;
    request->frame.Swap(&in.frame);
    return ack(now, shards_.at(id), *request, in.request_id);
  }
  if (!route.leader) return;
  peer::Ask& ask = *peers_.before_tick(route.leader, now).asks.add_asks();
  ask.set_shard(static_cast<std::uint32_t>(id.value()));
  ask.set_user(in.user.value());
  ask.set_device(static_cast<std::uint32_t>(in.device.value()));
  ask.set_session(in.session.value());
  ask.set_frame(in.frame.SerializeAsString());
}

void Receipts::ack(Now now, Shard& shard, const ShardRequest& request, std::uint64_t request_id) {
  const client::Ack& ack = request.frame.ack();
  const auto conversation = ConversationId::parse(ack.conversation());
  if (!conversation || !conversation->may_have_member(request.user) || !shard.led()) return;
  const fanout::AckOrigin origin{request.asker.node, request.session, request_id};
  bool is_urgent = false;  // A group's receipts are sent once a second anyway.
  if (!conversation->is_group()) {
    // Only the leader of the sender's shard knows whether the sender is online. Other nodes assume so.
    const UserId other = conversation->other_than(request.user);
    const Shard* home = shards_.led(router_.of_user(other).shard);
    is_urgent = home == nullptr || home->leading->registry.online(other);
  }
  if (shard.leading->marks.add(*conversation, request.user, Seq(ack.delivered_seq()), Seq(ack.read_seq()),
                               HistoryEpoch(ack.history_epoch()), origin, is_urgent, now, ack.read_is_private())) {
    shards_.touch(shard.id);
  }
}

void Receipts::propose_due(Shard& shard, Now now, bool at_once, Outputs& out) {
  std::vector<fanout::DueMark> due;
  shard.leading->marks.take(now, at_once, 256, due);
  for (fanout::DueMark& mark : due) {
    const auto conversation = ConversationId::parse(mark.command.conversation());
    CHASQUI_ASSERT(conversation.has_value(), "the ack was checked when it came");
    log::Command command;
    command.mutable_mark()->Swap(&mark.command);
    // Refused, e.g. for want of room: the device hears nothing and says it again.
    Proposer proposer = [this, conversation = *conversation, user = UserId(command.mark().user()),
                         acks = std::move(mark.origins)](Now then, Fate& fate, Outputs& more) {
      const auto* const* reply = std::get_if<const shard::Reply*>(&fate);
      if (reply == nullptr) return;
      const auto* marked = std::get_if<shard::Marked>(*reply);
      CHASQUI_ASSERT(marked != nullptr, "a Mark is answered with marks or refused");
      client::ServerFrame& frame = acked_frame_;
      frame.mutable_acked()->Clear();
      *frame.mutable_acked()->mutable_conversation() = conversation.bytes();
      frame.mutable_acked()->set_delivered_seq(marked->delivered.value());
      frame.mutable_acked()->set_read_seq(marked->read.value());
      put_new_counts(conversation, marked->counts, *frame.mutable_acked());
      for (const fanout::AckOrigin& ack : acks) tell_acked(then, user, ack, frame, more);
    };
    node_.prefetcher().propose(now, shard, std::move(command), std::move(proposer), out);
  }
}

void Receipts::tell_acked(Now now, UserId user, const fanout::AckOrigin& ack, client::ServerFrame& frame,
                          Outputs& out) {
  if (ack.node == config_.node) return deliver_acked(now, ack.session, ack.request_id, frame.acked(), out);
  if (!ack.node) return;
  peer::AckedFrame& acked = *peers_.to(ack.node).answers.add_answers()->mutable_acked();
  acked.set_session(ack.session.value());
  acked.set_user(user.value());
  acked.set_request_id(ack.request_id);
  acked.set_frame(frame.SerializeAsString());
}

void Receipts::take(Now now, const peer::AckedFrame& acked, Outputs& out) {
  client::ServerFrame frame;
  if (!frame.ParseFromString(acked.frame()) || !frame.has_acked()) return;
  const SessionId session(acked.session());
  if (gateway_.belongs(session, UserId(acked.user())))
    deliver_acked(now, session, acked.request_id(), frame.acked(), out);
}

void Receipts::deliver_acked(Now now, SessionId session, std::uint64_t request_id, const client::Acked& marks,
                             Outputs& out) {
  pending_acks_.confirmed(session, request_id, marks);
  gateway_.acked(now, session, request_id, marks, out);
}

}  // namespace chasqui
