// Reorders, replaces and withdraws the messages that have not left the device (outbox.h, "Unsent").
#include <algorithm>
#include <utility>

#include "core/base/bounds.h"
#include "core/base/check.h"
#include "core/client/outbox.h"

namespace chasqui::client {

std::vector<UnsentMessage> Outbox::all() const {
  std::vector<UnsentMessage> all;
  for (const auto& [conversation, lane] : lanes_) {
    for (const Entry& entry : lane.entries)
      all.push_back({conversation, entry.ticket, entry.payload, entry.files, entry.amends});
  }
  return all;
}

bool Outbox::is_local(const ConversationId& conversation, OutboxSeq ticket) {
  const Entry* entry = find(conversation, ticket);
  return entry != nullptr && !entry->may_have_left;
}

OutboxSeq Outbox::last_amendment(const ConversationId& conversation, OutboxSeq ticket) {
  OutboxSeq last;
  for (const Entry& entry : lanes_[conversation].entries) {
    if (entry.amends == ticket) last = entry.ticket;
  }
  return last;
}

void Outbox::replace(const ConversationId& conversation, OutboxSeq ticket, std::string payload, bool is_unnamed) {
  Entry* entry = find(conversation, ticket);
  CHASQUI_ASSERT(entry != nullptr && !entry->may_have_left, "a number that has left is not reused for other bytes");
  entry->set_payload(std::move(payload));
  entry->is_unnamed = is_unnamed;
  record_sent(conversation, *entry);
  wrote_retracted_ = true;
}

// The messages behind it have not left either, so they can take over its number.
void Outbox::withdraw(const ConversationId& conversation, OutboxSeq ticket) {
  Entry* entry = find(conversation, ticket);
  CHASQUI_ASSERT(entry != nullptr && !entry->may_have_left, "a message that has left may be stored");
  // A replay tells a withdrawal from a refusal by this flag.
  if (!std::exchange(entry->is_held, true)) record_sent(conversation, *entry);
  drop_local(conversation, ticket, Seq());
  wrote_retracted_ = true;
}

// Drops a message that has not left in this run, so that the following messages take over its number.
void Outbox::drop_local(const ConversationId& conversation, OutboxSeq ticket, Seq seq) {
  const OutboxSeq number = find(conversation, ticket)->number;
  Lane& lane = lanes_[conversation];
  drop(conversation, lane, ticket, seq);
  if (number != OutboxSeq()) move_up(conversation, lane, number);
  ready_.insert(conversation);
}

// Replaying the target's answer repeats this, so the amendments need no record of their own.
void Outbox::resolve_amendments(const ConversationId& conversation, Lane& lane, OutboxSeq target, Seq seq) {
  for (Entry& entry : lane.entries) {
    if (entry.amends != target) continue;
    if (!seq) {
      orphans_.emplace_back(conversation, entry.ticket);
      continue;
    }
    Payload payload;
    (void)payload.ParseFromString(entry.payload);
    payload.mutable_about()->set_seq(seq.value());
    entry.set_payload(payload.SerializeAsString());
    entry.amends = OutboxSeq();
  }
}

void Outbox::move_call_events_ahead(const ConversationId& conversation, Lane& lane) {
  lane.has_new_call_event = false;
  std::deque<Entry>& entries = lane.entries;
  std::size_t free = 0;  // where the next call event belongs
  while (free < entries.size() && (entries[free].may_have_left || entries[free].is_call_event)) ++free;
  OutboxSeq from;
  for (std::size_t at = free; at < entries.size(); ++at) {
    if (!entries[at].is_call_event) continue;
    if (!from) from = entries[free].number;
    for (std::size_t i = at; i > free; --i) std::swap(entries[i], entries[i - 1]);
    ++free;
  }
  if (from) move_up(conversation, lane, from);
}

// One sync releases as many messages as may be in flight together.
void Outbox::release_held(const ConversationId& conversation, Lane& lane) {
  if (lane.in_flight >= lane.entries.size() || !lane.entries[lane.in_flight].is_held) return;
  const std::size_t end = std::min<std::uint64_t>(lane.entries.size(), lane.in_flight + bounds::client_unanswered_max);
  for (std::size_t at = lane.in_flight; at < end && !lane.entries[at].is_incomplete(); ++at) {
    if (std::exchange(lane.entries[at].is_held, false)) record_sent(conversation, lane.entries[at]);
  }
}

}  // namespace chasqui::client
