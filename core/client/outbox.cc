#include "core/client/outbox.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/bounds.h"
#include "core/base/check.h"
#include "core/base/few.h"
#include "core/base/points.h"

namespace chasqui::client {
namespace {

// Most that is waited beyond what a server advises: what waits for it is sent soon after it is back.
constexpr Duration advised_cap = seconds(2);

}  // namespace

bool is_retryable(Code code) {
  // A code that is not known here says nothing final. UNAUTHENTICATED is about the session, which ends, not the
  // message.
  return code == UNAVAILABLE || code == ABORTED || code == RESOURCE_EXHAUSTED || code == DEADLINE_EXCEEDED ||
         code == CANCELLED || code == UNKNOWN || code == UNAUTHENTICATED || code == OK || !Code_IsValid(code);
}

Outbox::Lane::Lane() : window(CHASQUI_FEW(bounds::client_unanswered_max)) {}

void Outbox::Entry::set_payload(std::string bytes) {
  payload = std::move(bytes);
  digest = blake2b_256(payload);
}

absl::StatusOr<OutboxSeq> Outbox::send(const ConversationId& conversation, std::string payload, Seq after,
                                       bool is_unnamed, std::vector<std::string> files, const SendOptions& options) {
  if (size_ >= bounds::outbox_messages_max) {
    return absl::ResourceExhaustedError(absl::StrCat("the outbox is full (", size_, " of at most ",
                                                     bounds::outbox_messages_max,
                                                     " unsent messages): connect to a server first"));
  }
  Lane& lane = lanes_[conversation];
  Entry entry;
  entry.ticket = lane.last_ticket = lane.last_ticket.next();
  if (!unnumbered_.contains(conversation)) {
    entry.number = lane.next_number;
    lane.next_number = lane.next_number.next();
  }
  entry.after = after;
  entry.set_payload(std::move(payload));
  entry.is_unnamed = is_unnamed;
  entry.files = std::move(files);
  set_unfinished(entry, !entry.files.empty());
  entry.is_call_event = options.is_call_event;
  entry.amends = options.amends;
  entry.queued = options.queued;
  entry.is_held = options.is_offline || entry.is_unfinished || entry.amends ||
                  (!lane.entries.empty() && lane.entries.back().is_held);
  if (Entry* target = entry.amends ? find(conversation, entry.amends) : nullptr) target->is_amended = true;
  if (entry.is_call_event) {
    lane.has_new_call_event = true;
    ready_.insert(conversation);  // Its new number then shares this sync.
  }
  record_sent(conversation, entry);
  const OutboxSeq ticket = entry.ticket;
  lane.entries.push_back(std::move(entry));
  ++size_;
  return ticket;
}

void Outbox::record_sent(const ConversationId& conversation, Entry& entry) {
  JournalRecord record;
  describe(conversation, entry, *record.mutable_sent());
  entry.record = journal_.write(record);
  unsafe_.emplace_back(entry.record, conversation);
}

void Outbox::name(const ConversationId& conversation, OutboxSeq ticket, const std::vector<UserId>& users,
                  bool everyone_is_member) {
  Entry* entry = find(conversation, ticket);
  if (entry == nullptr || !entry->is_unnamed) return;
  CHASQUI_ASSERT(!entry->in_flight, "what is unnamed has not left");
  entry->is_unnamed = false;
  Payload payload;
  if (!users.empty() && payload.ParseFromString(entry->payload)) {
    for (const UserId user : users) payload.add_mentions(user.value());
    if (everyone_is_member) payload.clear_mentions_everyone();
    entry->set_payload(payload.SerializeAsString());
  }
  record_sent(conversation, *entry);
}

std::string Outbox::payload(const ConversationId& conversation, OutboxSeq ticket) const {
  const auto lane = lanes_.find(conversation);
  if (lane == lanes_.end()) return {};
  for (const Entry& entry : lane->second.entries) {
    if (entry.ticket == ticket) return entry.payload;
  }
  return {};
}

std::vector<Outbox::Unnamed> Outbox::unnamed() const {
  std::vector<Unnamed> all;
  for (const auto& [conversation, lane] : lanes_) {
    for (const Entry& entry : lane.entries) {
      if (entry.is_unnamed) all.push_back({conversation, entry.ticket, entry.payload});
    }
  }
  return all;
}

// ------------------------------------------------------------------------------------------------- what may leave

std::optional<Outgoing> Outbox::next(MonoTime now) {
  if (paused_) return std::nullopt;
  while (const auto due = retries_.pop_due(now)) ready_.insert(*due);
  while (!ready_.empty() && in_flight_ < in_flight_max) {
    auto it = ready_.upper_bound(last_);  // each conversation in its turn
    if (it == ready_.end()) it = ready_.begin();
    const ConversationId conversation = *it;
    Lane& lane = lanes_[conversation];
    if (lane.has_new_call_event && !unnumbered_.contains(conversation)) move_call_events_ahead(conversation, lane);
    if (!lane.going_back) release_held(conversation, lane);
    Entry* entry = sendable(lane, now);
    if (entry == nullptr) {
      if (lane.retry_at > now && !lane.entries.empty()) retries_.set(conversation, lane.retry_at);
      ready_.erase(it);
      continue;
    }
    if (in_flight_ > 0 && in_flight_bytes_ + entry->payload.size() > in_flight_bytes_max) return std::nullopt;
    entry->in_flight = true;
    entry->may_have_left = true;
    ++lane.in_flight;
    ++in_flight_;
    in_flight_bytes_ += entry->payload.size();
    last_ = conversation;
    Outgoing outgoing{conversation, entry->ticket, entry->number, entry->payload, std::nullopt};
    if (conversation.is_group() && !lane.proven) outgoing.known = std::max(entry->after, lane.known);
    return outgoing;
  }
  return std::nullopt;
}

Outbox::Entry* Outbox::sendable(Lane& lane, MonoTime now) {
  if (lane.going_back || lane.retry_at > now || lane.in_flight >= lane.entries.size()) return nullptr;
  Entry& entry = lane.entries[lane.in_flight];
  CHASQUI_ASSERT(!entry.in_flight, "what is in flight in a lane is at its front");
  const std::uint64_t lowest = lane.entries.front().number.value();
  if (entry.is_incomplete() || !journal_.is_safe(entry.record)) return nullptr;
  if (lane.in_flight > 0 && !lane.entries[lane.in_flight - 1].files.empty()) return nullptr;
  if (!lane.proven && lane.in_flight > 0 && entry.number >= lane.untaken) return nullptr;
  if (lane.in_flight >= lane.window || entry.number.value() >= lowest + CHASQUI_FEW(bounds::client_unanswered_max))
    return nullptr;
  return &entry;
}

void Outbox::on_persisted() {
  while (!unsafe_.empty() && journal_.is_safe(unsafe_.front().first)) {
    ready_.insert(unsafe_.front().second);
    if (unfinished_ > 0) files_wanted_.insert(unsafe_.front().second);
    unsafe_.pop_front();
  }
}

void Outbox::on_connection_lost() {
  for (auto& [conversation, lane] : lanes_) {
    for (std::uint64_t i = 0; i < lane.entries.size(); ++i) lane.entries[i].in_flight = false;
    lane.in_flight = 0;
    lane.going_back = false;
    lane.proven = false;
    lane.untaken = OutboxSeq();
    lane.renumber_from = OutboxSeq();  // attempts may still be under way: the server will say so again
    if (!lane.entries.empty()) ready_.insert(conversation);
  }
  in_flight_ = 0;
  in_flight_bytes_ = 0;
}

// ------------------------------------------------------------------------------------------------------- answers

OutboxSeq Outbox::in_flight_number(const ConversationId& conversation, OutboxSeq ticket) const {
  const auto it = lanes_.find(conversation);
  if (it == lanes_.end()) return OutboxSeq();
  for (const Entry& entry : it->second.entries) {
    if (entry.ticket == ticket) return entry.in_flight ? entry.number : OutboxSeq();
  }
  return OutboxSeq();
}

void Outbox::on_accepted(const ConversationId& conversation, OutboxSeq ticket, Seq seq, bool again, OutboxSeq next) {
  Entry* entry = find(conversation, ticket);
  CHASQUI_ASSERT(entry != nullptr && entry->in_flight, "an answer belongs to a message in flight");
  Lane& lane = lanes_[conversation];
  land(lane, *entry);
  lane.proven = lane.proven || !again;
  if (again) lane.untaken = std::max(lane.untaken, next);
  lane.attempts = 0;
  lane.refused_below = 0;
  lane.window = std::min(lane.window + 1, CHASQUI_FEW(bounds::client_unanswered_max));
  drop(conversation, lane, ticket, seq);
  settle(conversation, lane);
}

SendVerdict Outbox::on_error(const ConversationId& conversation, OutboxSeq ticket, const Error& error, MonoTime now) {
  Entry* entry = find(conversation, ticket);
  CHASQUI_ASSERT(entry != nullptr && entry->in_flight, "an answer belongs to a message in flight");
  Lane& lane = lanes_[conversation];
  land(lane, *entry);
  SendVerdict verdict = SendVerdict::Again;
  if (error.code() == ALREADY_EXISTS) {
    lane.going_back = true;
    verdict = SendVerdict::Renew;
  } else if (error.code() == OUT_OF_RANGE) {
    lane.going_back = true;
    verdict = out_of_range(conversation, lane, *entry, error, now);
  } else if (is_retryable(error.code())) {
    lane.going_back = true;
    if (error.code() == RESOURCE_EXHAUSTED) lane.window = 1;
    // The first error that names a known_seq is retried at once; later ones back off.
    const bool is_told = lane.known == Seq() && error.known_seq() != 0;
    lane.known = std::max(lane.known, Seq(error.known_seq()));
    if (!is_told) back_off(conversation, lane, error, now);
  } else if (error.code() != FAILED_PRECONDITION || !bring_again(conversation, lane, *entry, error, now)) {
    verdict = SendVerdict::Refused;
    const OutboxSeq number = entry->number;
    if (entry == &lane.entries.front()) ++lane.refused_below;
    // Of a stranger, of whom a server has no numbers and says none: the next message gets it, and keeps it. Were that
    // to be numbered anew only when it leaves, a backup from before would send it again as another one.
    const bool is_stranger = error.code() == PERMISSION_DENIED && error.next_outbox_seq() == 0;
    if (is_stranger || error.next_outbox_seq() == number.value()) {
      lane.going_back = true;
      lane.renumber_from = is_stranger ? OutboxSeq(1) : number;
    }
    drop(conversation, lane, ticket, Seq());
  }
  settle(conversation, lane);
  return verdict;
}

// "Next is k". Numbers from k on that we hold are sent again, from the lowest: those below k hear their first answer.
SendVerdict Outbox::out_of_range(const ConversationId& conversation, Lane& lane, const Entry& entry, const Error& error,
                                 MonoTime now) {
  const std::uint64_t next = error.next_outbox_seq();
  const std::uint64_t lowest = lane.entries.front().number.value();
  if (next == 0 || next >= lowest) {
    // If even the lowest is out of range, the server contradicts itself: no hurry. Else it is the echo of an answer
    // that set the delay already.
    if (entry.number.value() == lowest) back_off(conversation, lane, error, now);
    return SendVerdict::Again;
  }
  if (lowest - next <= lane.refused_below) {  // the refused ones took no numbers
    lane.renumber_from = OutboxSeq(next);
    return SendVerdict::Again;
  }
  return SendVerdict::Renew;  // the server has forgotten what it accepted: these numbers cannot be trusted any more
}

// One delay for one failure: a server that refuses a whole window at once has failed once, not 64 times.
void Outbox::back_off(const ConversationId& conversation, Lane& lane, const Error& error, MonoTime now) {
  const Duration advised = milliseconds(std::min<std::int64_t>(error.retry_after_ms(), 3'600'000));
  Duration delay = advised;
  if (lane.retry_at <= now) {
    // Advice is heeded, with jitter on top; without any the delay grows with each failure. Advice is for one: where
    // many lanes want the same few tokens, or what is away stays away, the jitter grows too, to what nobody notices
    // after.
    const Duration jitter = advised.ns > 0
                                ? full_jitter(random_, std::min(advised, retry_base_), advised_cap, lane.attempts)
                                : full_jitter(random_, retry_base_, retry_cap_, lane.attempts);
    if (lane.attempts < 30) ++lane.attempts;
    delay = {advised.ns + jitter.ns};
  }
  if (CHASQUI_CANARY("resend_at_once")) delay = Duration{1};
  lane.retry_at = std::max(lane.retry_at, now + delay);
  retries_.set(conversation, lane.retry_at);
}

// After an answer: the lane goes on if nothing that went wrong is still in flight.
void Outbox::settle(const ConversationId& conversation, Lane& lane) {
  if (lane.in_flight == 0) {
    lane.going_back = false;
    if (lane.renumber_from != OutboxSeq()) renumber(conversation, lane, lane.renumber_from);
  }
  ready_.insert(conversation);
}

Outbox::Entry* Outbox::find(const ConversationId& conversation, OutboxSeq ticket) {
  const auto it = lanes_.find(conversation);
  if (it == lanes_.end()) return nullptr;
  for (Entry& entry : it->second.entries) {
    if (entry.ticket == ticket) return &entry;
  }
  return nullptr;
}

void Outbox::land(Lane& lane, Entry& entry) {
  CHASQUI_ASSERT(lane.in_flight > 0 && in_flight_ > 0, "what lands was in flight");
  entry.in_flight = false;
  --lane.in_flight;
  --in_flight_;
  in_flight_bytes_ -= entry.payload.size();
}

void Outbox::drop(const ConversationId& conversation, Lane& lane, OutboxSeq ticket, Seq seq) {
  const auto it = std::find_if(lane.entries.begin(), lane.entries.end(),
                               [&](const Entry& entry) { return entry.ticket == ticket; });
  CHASQUI_ASSERT(it != lane.entries.end() && !it->in_flight, "what is dropped is there and has landed");
  JournalRecord record;
  record.mutable_answered()->set_conversation(conversation.str());
  record.mutable_answered()->set_ticket(ticket.value());
  record.mutable_answered()->set_seq(seq.value());
  hold_beyond_window(conversation, lane, it->number, journal_.write(record));
  if (it->is_unfinished) abandon_upload(conversation, ticket);
  remove(conversation, lane, it, seq);
}

void Outbox::remove(const ConversationId& conversation, Lane& lane, std::deque<Entry>::iterator entry, Seq seq) {
  // A call event may have overtaken earlier tickets, so it proves nothing about them.
  if (seq && !entry->is_call_event) lane.last_stored = std::max(lane.last_stored, entry->ticket);
  if (entry->is_amended) resolve_amendments(conversation, lane, entry->ticket, seq);
  set_unfinished(*entry, false);
  lane.entries.erase(entry);
  --size_;
}

// Until its answer is on disk, a crash sends `answered` again. The message that would make the server forget that
// number waits so long.
void Outbox::hold_beyond_window(const ConversationId& conversation, Lane& lane, OutboxSeq answered,
                                std::uint64_t record) {
  const OutboxSeq beyond(answered.value() + CHASQUI_FEW(bounds::client_unanswered_max));
  if (answered == OutboxSeq() || lane.next_number <= beyond) return;
  const auto held = std::ranges::find_if(lane.entries, [&](const Entry& entry) { return entry.number >= beyond; });
  if (held == lane.entries.end()) return;
  held->record = record;
  unsafe_.emplace_back(record, conversation);
}

void Outbox::renumber(const ConversationId& conversation, Lane& lane, OutboxSeq from) {
  JournalRecord record;
  JournalRenumbered& renumbered = *record.mutable_renumbered();
  renumbered.set_conversation(conversation.str());
  renumbered.set_outbox_seq(from.value());
  OutboxSeq next = from;
  for (Entry& entry : lane.entries) {
    if (entry.number != OutboxSeq() && entry.number < from) continue;
    CHASQUI_ASSERT(!entry.in_flight, "nothing is in flight under a number that changes");
    entry.number = next;
    next = next.next();
    renumbered.add_tickets(entry.ticket.value());
  }
  const std::uint64_t number = journal_.write(record);
  // Under its new number a message leaves only when that is on disk: else a crash would send it under both.
  for (Entry& entry : lane.entries) {
    if (entry.number >= from) entry.record = number;
  }
  lane.next_number = next;
  lane.renumber_from = OutboxSeq();
  lane.refused_below = 0;
  unnumbered_.erase(conversation);
  unsafe_.emplace_back(number, conversation);
}

std::vector<ConversationId> Outbox::conversations() const {
  std::vector<ConversationId> all;
  for (const auto& [conversation, lane] : lanes_) all.push_back(conversation);
  return all;
}

}  // namespace chasqui::client
