// What sessions are told of others' marks, and of what is unread: the part of the gateway that may come late.
#include <algorithm>
#include <string>
#include <vector>

#include "core/base/points.h"
#include "core/gateway/frames_out.h"
#include "core/gateway/gateway.h"
#include "core/gateway/private_reads.h"

namespace chasqui::gateway {
namespace {

constexpr std::size_t recounted_max = 256;  // conversations of one session; above: all are told at once

}  // namespace

void Gateway::group_receipts(Now now, std::span<const UserId> to, const client::GroupReceipts& receipts, Outputs& out) {
  std::string with_read;
  std::string without;
  for (const UserId user : to) {
    const std::vector<SessionId>* of_user = by_user_.find(user);
    if (of_user == nullptr) continue;
    for (const SessionId id : *of_user) {
      Session& session = *find(id);
      if (session.state != Session::State::Live) continue;  // A device requests the watermarks after Hello.
      if (session.behind) {
        mark_gap(now, session, receipts.conversation());
        continue;
      }
      session.awaited.sent(receipts);
      std::string& bytes = session.reads_private ? without : with_read;
      if (bytes.empty()) {
        client::ServerFrame frame;
        *frame.mutable_group_receipts() = receipts;
        if (session.reads_private) strip_reads(frame, UserId());
        bytes = encode(frame);
      }
      send(now, session, bytes, out);
    }
  }
}

void Gateway::privacy_moved(UserId user, std::uint64_t changes, bool reads_private) {
  const std::vector<SessionId>* of_user = by_user_.find(user);
  if (of_user == nullptr) return;
  for (const SessionId id : *of_user) {
    Session& session = *find(id);
    if (changes < session.privacy_changes) continue;
    session.privacy_changes = changes;
    session.reads_private = reads_private;
  }
}

bool Gateway::reads_private(SessionId session) const {
  const std::unique_ptr<Session>* found = sessions_.find(session);
  return found != nullptr && (*found)->reads_private;
}

// ------------------------------------------------------------------------------------------------ what is unread

void Gateway::acked(Now now, SessionId id, std::uint64_t request_id, const client::Acked& acked, Outputs& out) {
  Session* session = find(id);
  if (session == nullptr) return;
  client::ServerFrame& frame = acked_frame_;
  frame.set_request_id(request_id);
  frame.mutable_acked()->set_conversation(acked.conversation());
  frame.mutable_acked()->set_delivered_seq(acked.delivered_seq());
  frame.mutable_acked()->set_read_seq(acked.read_seq());
  std::string bytes = encode(frame);
  const bool may_wait = session->deferrable_from != 0 && request_id >= session->deferrable_from;
  if (may_wait && session->deferred.size() + bytes.size() <= Session::deferred_bytes_max) {
    CHASQUI_MARK("acked_deferred");
    session->deferred += bytes;
  } else {
    send(now, *session, std::move(bytes), out);
  }
  if (acked.has_counts()) send_counts(now, *session, acked.counts(), out);
}

// The counts share a write with the response. When the index reports them later, this session needs no further frame.
void Gateway::send_counts(Now now, Session& session, const client::Head& counts, Outputs& out) {
  const auto conversation = ConversationId::parse(counts.conversation());
  if (!conversation || session.state != Session::State::Live || session.behind) return;
  CHASQUI_MARK("counts_sent_with_response");
  // A former member's counts omit the number of messages, so the session still needs those of the index.
  if (counts.messages() != 0)
    session.pushed.note(*conversation, Seq(), {}, beside_events({0, counts.read(), counts_of(counts)}));
  client::ServerFrame& frame = counts_frame_;
  *frame.mutable_head() = counts;
  if (CHASQUI_CANARY("counts_noted_not_sent")) return;
  send(now, session, encode(frame), out);
}

void Gateway::recount_later(Now now, Session& session, const ConversationId& conversation,
                            const Session::Missed& what) {
  const auto [entry, fresh] = session.recounted.try_emplace(conversation);
  if (fresh) ++missed_;
  // Its standing is known: kept until then, it might be told over a later one.
  entry->second.merge({what.marks, what.version, {}});
  const bool is_full = session.recounted.size() >= recounted_max;
  if (session.recount_due && !is_full) return;
  if (session.recount_due) recounts_.erase({*session.recount_due, session.id});
  session.recount_due =
      is_full ? now.mono : now.mono + milliseconds(static_cast<std::int64_t>(limits_.recount_linger_ms));
  recounts_.insert({*session.recount_due, session.id});
}

void Gateway::recount_due(Now now, Outputs& out) {
  while (!recounts_.empty() && recounts_.begin()->first <= now.mono) {
    const SessionId id = recounts_.begin()->second;
    recounts_.erase(recounts_.begin());
    Session& session = *find(id);
    if (!CHASQUI_CANARY("recounted_once")) session.recount_due.reset();
    bool stands = true;
    const auto due = std::exchange(session.recounted, {});
    missed_ -= due.size();
    for (const auto& [conversation, what] : due) stands = stands && miss(session, conversation, what, out);
    if (!stands) continue;
    CHASQUI_MARK("unread_told");
    if (session.state == Session::State::Live && !session.behind) tell_missed(now, session, out);
  }
}

}  // namespace chasqui::gateway
