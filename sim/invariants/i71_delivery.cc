// Part of I71: what the servers must pass on without a request, which is new events and receipts.
#include <algorithm>
#include <iterator>

#include "absl/strings/str_cat.h"
#include "sim/invariants/i71_progress.h"

namespace chasqui::sim {
namespace {

void raise_to(std::map<ConversationId, Seq>& seqs, const std::string& conversation, std::uint64_t seq) {
  const auto id = ConversationId::parse(conversation);
  if (id) seqs[*id] = std::max(seqs[*id], Seq(seq));
}

Seq seq_in(const std::map<ConversationId, Seq>& seqs, const ConversationId& conversation) {
  const auto found = seqs.find(conversation);
  return found == seqs.end() ? Seq() : found->second;
}

}  // namespace

void Progress::see_session(Time at, const Fact& fact) {
  if (const auto* committed = fact.get_if<EntryCommitted>()) {
    note_own_messages(committed->entry);
    if (rule_.is_steady_since(at)) commit(at, committed->entry);
  } else if (const auto* taken = fact.get_if<RequestTaken>()) {
    honest_.emplace(taken->node, taken->session);
  } else if (const auto* over = fact.get_if<SessionOver>()) {
    close({over->node, over->session});
  } else if (const auto* lags = fact.get_if<SessionLags>()) {
    const auto session = sessions_.find({lags->node, lags->session});
    if (session == sessions_.end()) return;
    session->second.is_behind = lags->on;
    session->second.receives_since = at;
  } else if (const auto* crashed = fact.get_if<NodeCrashed>()) {
    const auto of_node = [&](const SessionKey& key) { return key.first == crashed->node; };
    std::vector<SessionKey> keys;
    std::ranges::copy_if(honest_, std::back_inserter(keys), of_node);
    for (const SessionKey& key : keys) close(key);
    std::erase_if(requests_, [&](const auto& request) { return std::get<0>(request.first) == crashed->node; });
  }
}

void Progress::close(const SessionKey& key) {
  honest_.erase(key);
  if (const auto session = sessions_.extract(key)) sessions_of_[session.mapped().user].erase(key);
  const auto first_of = [&](std::uint64_t session) {
    return requests_.lower_bound({key.first, Channel::Session, session, 0});
  };
  requests_.erase(first_of(key.second.value()), first_of(key.second.value() + 1));
}

void Progress::receive(Time at, const FrameLeft& left) {
  const client::ServerFrame& frame = *left.frame;
  const SessionKey key{left.node, left.session};
  if (frame.has_hello() && honest_.contains(key)) {
    sessions_[key] = {.user = left.user, .device = left.id, .receives_since = at};
    sessions_of_[left.user].insert(key);
  }
  const auto found = sessions_.find(key);
  if (found == sessions_.end()) return;
  Session& session = found->second;
  if (frame.has_push()) raise_to(session.heads, frame.push().conversation(), frame.push().event().seq());
  if (frame.has_head()) raise_to(session.heads, frame.head().conversation(), frame.head().seq());
  for (const client::IndexEntry& entry : frame.sync().entries())
    raise_to(session.heads, entry.conversation(), entry.head());
  if (frame.has_receipt() && UserId(frame.receipt().user()) != session.user)
    raise_to(session.delivered, frame.receipt().conversation(), frame.receipt().delivered_seq());
}

void Progress::acknowledge(Time at, const FrameTaken& taken) {
  const SessionKey key{taken.node, taken.session};
  const auto conversation = ConversationId::parse(taken.frame->ack().conversation());
  if (!conversation || conversation->is_group() || !rule_.is_steady_since(at) || !sessions_.contains(key)) return;
  const Seq seq = std::min(Seq(taken.frame->ack().delivered_seq()), model_.last_for(*conversation, taken.user));
  duties_.push_back({at, Duty::Kind::StoreAck, *conversation, taken.user, seq, key});
}

void Progress::commit(Time at, const LoggedEntry& entry) {
  for (const LoggedCommand& command : entry.commands) {
    if (const auto* mark = std::get_if<LoggedMark>(&command); mark != nullptr && !mark->conversation.is_group()) {
      const UserId sender = mark->conversation.other_than(mark->user);
      const Seq delivered = model_.marks_told(mark->conversation, mark->user).delivered;
      for (const SessionKey& key : sessions_of_[sender]) {
        Seq& own = sessions_.at(key).own[mark->conversation];
        if (own && own <= delivered && sender != mark->user)
          duties_.push_back({at, Duty::Kind::SendReceipt, mark->conversation, sender, std::exchange(own, Seq()), key});
      }
    }
    const auto* send = std::get_if<LoggedSend>(&command);
    if (send == nullptr) continue;
    const Model::Answer* answer = model_.answer(send->conversation, send->sender, send->device, send->number);
    if (answer == nullptr || answer->code != client::OK || !answer->seq) continue;
    // A retry commits nothing new.
    if (model_.index_entry(send->sender, send->conversation).head >= answer->seq) continue;
    for (const UserId user : model_.audience(send->conversation, answer->seq)) {
      if (model_.index_entry(user, send->conversation).head >= answer->seq) continue;
      duties_.push_back({at, Duty::Kind::Deliver, send->conversation, user, answer->seq});
    }
  }
}

// A reply implies that the earlier messages were delivered, so they need no receipt.
void Progress::note_own_messages(const LoggedEntry& entry) {
  for (const LoggedCommand& command : entry.commands) {
    const auto* send = std::get_if<LoggedSend>(&command);
    if (send == nullptr || send->conversation.is_group()) continue;
    const Seq head = model_.head(send->conversation);
    const Model::Answer* answer = model_.answer(send->conversation, send->sender, send->device, send->number);
    const bool is_newest =
        answer != nullptr && answer->seq == head &&
        model_.marks(send->conversation, send->conversation.other_than(send->sender)).delivered < head;
    for (const UserId user : {send->conversation.lower(), send->conversation.higher()}) {
      for (const SessionKey& key : sessions_of_[user]) {
        Session& session = sessions_.at(key);
        const bool is_own = is_newest && user == send->sender && session.device == send->device;
        session.own[send->conversation] = is_own ? head : Seq();
      }
    }
  }
}

void Progress::check_duties(Time at) {
  const std::uint64_t linger_ms =
      std::max(limits_.mark_linger_ms, limits_.mark_linger_away_ms) + limits_.index_linger_ms;
  const Time bound = rule_.bound(3) + 2 * static_cast<Time>(linger_ms) * millisecond;
  for (; !duties_.empty() && duties_.front().began + bound < at; duties_.pop_front()) {
    const Duty& duty = duties_.front();
    const ProgressRule::Shards shards{shard_of(duty.conversation, shards_), shard_of(duty.user, shards_)};
    if (!rule_.has_capacity(2) || !rule_.applies(duty.began, std::nullopt, shards)) continue;
    if (duty.kind == Duty::Kind::Deliver) {
      check_delivery(at, duty, shards);
    } else {
      check_receipt(at, duty, shards);
    }
  }
}

bool Progress::must_receive(const Duty& duty, const SessionKey& key, const ProgressRule::Shards& shards) {
  const auto session = sessions_.find(key);
  return session != sessions_.end() && !session->second.is_behind && session->second.receives_since < duty.began &&
         rule_.applies(duty.began, key.first, shards);
}

void Progress::check_delivery(Time at, const Duty& duty, const ProgressRule::Shards& shards) {
  if (rule_.is_feed_saturated(duty.began, shards.back())) return;
  const auto lacks = [&](const std::string& who) {
    return absl::StrCat(who, " of user ", duty.user.value(), " lacks seq ", duty.seq.value(), " of ",
                        duty.conversation.hex(), " ", (at - duty.began) / millisecond, " ms after its commit");
  };
  check(model_.index_entry(duty.user, duty.conversation).head >= duty.seq, at, [&] { return lacks("the index"); });
  const Model::Event& event = *model_.event(duty.conversation, duty.seq);
  for (const SessionKey& key : sessions_of_[duty.user]) {
    const Session& session = sessions_.at(key);
    if ((event.sender == session.user && event.device == session.device) || !must_receive(duty, key, shards)) continue;
    check(seq_in(session.heads, duty.conversation) >= duty.seq, at,
          [&] { return lacks(absl::StrCat("session ", key.second.value(), " at node ", key.first)); });
  }
}

void Progress::check_receipt(Time at, const Duty& duty, const ProgressRule::Shards& shards) {
  const auto late = [&](const std::string& what) {
    return absl::StrCat(what, " for seq ", duty.seq.value(), " of ", duty.conversation.hex(), " after ",
                        (at - duty.began) / millisecond, " ms");
  };
  if (!must_receive(duty, duty.session, shards)) return;
  const auto& [node, session] = duty.session;
  if (duty.kind == Duty::Kind::StoreAck) {
    return check(model_.marks(duty.conversation, duty.user).delivered >= duty.seq, at,
                 [&] { return late(absl::StrCat("the shard has not stored the Ack from node ", node)); });
  }
  check(seq_in(sessions_.at(duty.session).delivered, duty.conversation) >= duty.seq, at,
        [&] { return late(absl::StrCat("session ", session.value(), " at node ", node, " has no receipt")); });
}

}  // namespace chasqui::sim
