#include "core/node/messaging/sends.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/api/confinement.h"
#include "core/base/bounds.h"
#include "core/base/check.h"
#include "core/base/digest.h"
#include "core/base/levels.h"
#include "core/base/text.h"
#include "core/gateway/content.h"
#include "core/gateway/group_content.h"
#include "core/gateway/request_rates.h"
#include "core/node/answers.h"
#include "core/node/replication/prefetcher.h"
#include "core/node/replication/proposals.h"
#include "core/node/service.h"
#include "core/shard/blobs.h"
#include "core/shard/direct.h"
#include "core/shard/everyone.h"
#include "core/shard/group.h"
#include "core/shard/leavers.h"
#include "core/shard/sender_row.h"

namespace chasqui {

void Sends::send(Now now, Shard& shard, const RequestPtr& request, Outputs& out) {
  const client::Send& send = request->frame.send();
  const auto conversation = ConversationId::parse(send.conversation());
  if (!conversation) return node_.refuse(now, request->asker, client::INVALID_ARGUMENT, malformed_conversation, out);
  if (!conversation->may_have_member(request->user)) {
    return node_.refuse(now, request->asker, client::PERMISSION_DENIED, not_a_member, out);
  }
  if (send.outbox_seq() == 0 && !request->send_key)
    return node_.refuse(now, request->asker, client::INVALID_ARGUMENT, "outbox_seq must be 1 or greater", out);
  log::Command command;
  log::Send& entry = *command.mutable_send();
  entry.set_conversation(send.conversation());
  entry.set_sender(request->user.value());
  entry.set_device(static_cast<std::uint32_t>(request->device.value()));
  entry.set_outbox_seq(send.outbox_seq());
  if (request->send_key) *entry.mutable_key() = *request->send_key;
  if (conversation->is_group()) entry.set_known_seq(send.known_seq());
  entry.set_is_confined(request->confined_to && conversation->is_group());
  const Digest digest = blake2b_256(send.payload());
  entry.set_digest(std::string(view(digest)));
  absl::Status content = gateway::check_payload(send.payload(), node_.limits(), entry);
  if (content.ok() && conversation->is_group()) {
    content = gateway::find_group_change(send.payload(), entry);
  }
  if (content.ok() && entry.blobs_size() > 0 && shard.machine.level() < levels::blobs) {
    content = absl::FailedPreconditionError(shard::no_files_yet);
  }
  if (content.ok() && entry.has_everyone_role() && shard.machine.level() < levels::organizations) {
    content = absl::UnimplementedError("the feature level is too low");  // refusal_words() explains it to the sender
  }
  // No account has been checked yet (account_checks.h).
  if (!entry.change().empty() && shard.machine.level() >= levels::organizations) entry.set_heirs_checked_seq(0);
  if (entry.change().empty() && content.ok()) entry.set_payload(send.payload());
  if (!content.ok()) {
    // Its number is taken all the same, so that those behind it go on; a retry hears the same.
    entry.set_refused(static_cast<std::uint32_t>(content.code()));
  }
  Sent sent{request->asker, *conversation, OutboxSeq(send.outbox_seq()), std::string(std_view(content.message())),
            request->user,  false};
  const auto too_large = gateway::refuse_above_burst(
      LimitId::send_bytes_user_burst, node_.limits().send_bytes_user_burst, "bytes sent", send.payload().size());
  if (too_large && content.ok()) {
    out.push_back(limit_reached(too_large->limit));
    reject_with_reason(too_large->message, entry, sent);
  }
  auto proceed = [this, &shard, request, sent = std::move(sent)](Now then, log::Command& ready, Outputs& more) mutable {
    if (!shard.led()) return node_.respond(then, sent.asker, moved_from(router_, shard.id), more);
    if (request->confined_to && !api::confinement::may_write({request->user, request->confined_to}, &request->frame,
                                                             shard.machine.header(sent.conversation))) {
      // A new leader may not have applied the message with which the other member began the conversation.
      const auto again = [this, &shard, request](Now later, Outputs& last) { this->send(later, shard, request, last); };
      if (!node_.fresh(then, shard, sent.asker, again, more)) return;
      ready.mutable_send()->set_refused(client::PERMISSION_DENIED);
      ready.mutable_send()->clear_payload();
      ready.mutable_send()->clear_change();
      sent.is_confined = true;
    }
    if (!takes_turn(then, shard, sent.conversation, *request, more)) return;
    if (ready.send().mentions_everyone()) limit_everyone(then, shard, sent.conversation, *ready.mutable_send());
    send_gated(then, shard, std::move(ready), std::move(sent), request->deadline, more);
  };
  node_.prefetcher().when_cached(now, shard, std::move(command), std::move(proceed), out);
}

OutboxSeq Sends::next_number(Shard& shard, const ConversationId& conversation, UserId user, DeviceId device) {
  if (conversation.is_group()) return shard::next_outbox_seq(shard.machine.sender(conversation, user, device));
  const state::DirectMember* own = shard::member(shard.machine.header(conversation), conversation, user);
  return shard::next_outbox_seq(own == nullptr ? nullptr : shard::find_sender(*own, device));
}

bool Sends::takes_turn(Now now, Shard& shard, const ConversationId& conversation, const ShardRequest& request,
                       Outputs& out) {
  if (request.send_key && request.send_key->by_moderator()) return true;
  std::uint64_t members = 2;
  if (conversation.is_group()) {
    const state::Group* group = shard.machine.group(conversation);
    // Who is no member is refused anyway, hears nothing more than that, and takes nobody's turn.
    if (group == nullptr || shard::find_member(*group, request.user) == nullptr) return true;
    members = static_cast<std::uint64_t>(group->members_size());
  }
  const OutboxSeq number(request.frame.send().outbox_seq());
  if (!request.send_key && number < next_number(shard, conversation, request.user, request.device))
    return true;  // a retry stores nothing
  const Limits& limits = node_.limits();
  constexpr std::uint64_t second_ns = 1'000'000'000;
  gateway::Rate rate = gateway::Rate::per_token_ms(limits.send_conversation_burst, limits.send_conversation_refill_ms);
  rate.token_ns = std::max(rate.token_ns, members * second_ns / limits.send_conversation_deliveries_per_s);
  gateway::Bucket& bucket = sends_.at(conversation);
  if (bucket.take(now.mono, rate)) return true;
  out.push_back(limit_reached(LimitId::send_conversation_burst));

  node_.refuse(
      now, request.asker, client::RESOURCE_EXHAUSTED,
      absl::StrCat("too many messages in this conversation: the limit is ", second_ns / rate.token_ns, " per second"),
      out, bucket.wait_ms(now.mono, rate));
  return false;
}

void Sends::limit_everyone(Now now, Shard& shard, const ConversationId& conversation, log::Send& send) {
  const state::Group* group = conversation.is_group() ? shard.machine.group(conversation) : nullptr;
  // A sender who may not mention everyone must not use up the mentions of those who may.
  const bool is_allowed = group != nullptr && shard::mentions_everyone(shard.machine.level(), *group, send);
  const auto rate = gateway::Rate::per_second(bounds::everyone_members_burst, bounds::everyone_members_per_s);
  send.set_mentions_everyone(
      is_allowed && everyone_.at(conversation).take(now.mono, rate, static_cast<std::uint64_t>(group->members_size())));
}

void Sends::reject_with_reason(const std::string& fault, log::Send& send, Sent& sent) {
  send.set_refused(static_cast<std::uint32_t>(client::INVALID_ARGUMENT));
  send.clear_payload();
  sent.content_fault = fault;
  sent.shows_fault = true;
}

bool Sends::propose(Now now, Shard& shard, const log::Command& command, Sent sent, MonoTime deadline, Outputs& out) {
  const Asker asker = sent.asker;
  auto refused = node_.enqueue(shard, command, sender_of(shard, std::move(sent)), now, deadline, true);
  if (!refused) return true;
  if (const auto* refusal = std::get_if<gateway::Refusal>(&*refused)) {
    out.push_back(Note{NoteKind::CommandRefused, shard.id, {}, static_cast<std::uint64_t>(refusal->code), 0});
  }
  node_.respond(now, asker, *std::move(refused), out);
  return false;
}

Proposer Sends::sender_of(Shard& shard, Sent sent) {
  return [this, &shard, sent = std::move(sent)](Now now, Fate& fate, Outputs& out) {
    if (sent.is_first) first_applied(shard, {sent.conversation, sent.sender});
    if (auto* why_not = std::get_if<Outcome>(&fate)) {
      if (auto* refusal = std::get_if<gateway::Refusal>(why_not)) {
        // The log keeps the code of a refused content; only who sent it now can still be told which limit it broke.
        if (refusal->code == client::INVALID_ARGUMENT && !sent.content_fault.empty()) {
          refusal->message = sent.content_fault;
          if (sent.shows_fault) refusal->details.clear();  // SEND_REJECTED would make clients hide the message
        }
        const auto explain = [refusal](shard::Refused why) {
          if (refusal->code != why.code) return;
          refusal->message = std::move(why.message);
          refusal->details = std::move(why.details);
        };
        if (sent.is_to_deleted) explain(shard::recipient_deleted());
        if (sent.is_confined) explain(api::confinement::denial());
        out.push_back(Note{NoteKind::CommandRefused, shard.id, {}, static_cast<std::uint64_t>(refusal->code), 0});
      }
      return node_.respond(now, sent.asker, std::move(*why_not), out);
    }
    const auto* accepted = std::get_if<shard::Accepted>(std::get<const shard::Reply*>(fate));
    CHASQUI_ASSERT(accepted != nullptr, "a Send is accepted or refused");
    client::ServerFrame frame;
    frame.mutable_accepted()->set_conversation(sent.conversation.str());
    frame.mutable_accepted()->set_outbox_seq(sent.outbox_seq.value());
    frame.mutable_accepted()->set_seq(accepted->seq.value());
    frame.mutable_accepted()->set_time_ms(accepted->time.ms);
    frame.mutable_accepted()->set_again(accepted->again);
    frame.mutable_accepted()->set_next_outbox_seq(accepted->next.value());
    frame.mutable_accepted()->set_recipient_is_suspended(accepted->recipient_is_suspended);
    put_new_counts(sent.conversation, accepted->counts, *frame.mutable_accepted());
    node_.respond(now, sent.asker, std::move(frame), out);
  };
}

void Sends::follows(ShardId shard, Leading& former, Now now, Outputs& out) {
  for (auto& [key, gated] : former.gated) {
    for (const Gated::Send& send : gated.sends) {
      node_.respond(now, send.sent.asker, moved_from(router_, shard), out);
    }
  }
}

}  // namespace chasqui
