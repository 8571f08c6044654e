// The outbox's side of the journal: what its records mean, and the fewest that say the same.
#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/bounds.h"
#include "core/client/outbox.h"

namespace chasqui::client {

namespace {

bool lacks_a_file(const JournalSent& record) {
  Payload payload;
  if (!payload.ParseFromString(record.unfinished())) return false;
  const auto& files = payload.files().attachments();
  return files.size() == record.files_size() &&
         std::ranges::any_of(files, [](const Attachment& file) { return file.hash().size() != bounds::digest_bytes; });
}

}  // namespace

void Outbox::describe(const ConversationId& conversation, const Entry& entry, JournalSent& sent) {
  sent.set_conversation(conversation.str());
  sent.set_ticket(entry.ticket.value());
  sent.set_outbox_seq(entry.number.value());
  entry.is_unfinished ? sent.set_unfinished(entry.payload) : sent.set_payload(entry.payload);
  sent.set_after_seq(entry.after.value());
  sent.set_is_unnamed(entry.is_unnamed);
  sent.set_is_held(entry.is_held);
  sent.set_is_call_event(entry.is_call_event);
  sent.set_amends(entry.amends.value());
  sent.set_queued_ms(entry.queued.ms);
  for (const std::string& file : entry.files) sent.add_files(file);
}

void Outbox::Entry::restore_held(bool was_held) {
  is_held = was_held || is_unfinished || amends;
  may_have_left = !is_held && !is_unnamed;
}

void Outbox::restore_entry(const ConversationId& conversation, Entry& entry, const JournalSent& record) {
  entry.number = OutboxSeq(record.outbox_seq());
  entry.set_payload(record.payload().empty() ? record.unfinished() : record.payload());
  entry.is_unnamed = record.is_unnamed();
  entry.is_replayed = true;
  entry.queued = {record.queued_ms()};
  set_unfinished(entry, record.payload().empty());
  if (entry.is_unfinished) files_wanted_.insert(conversation);
  entry.amends = OutboxSeq(record.amends());
  entry.restore_held(record.is_held());
  entry.is_call_event = record.is_call_event();
  if (entry.is_call_event) lanes_[conversation].has_new_call_event = true;
  if (!entry.amends) return;
  if (Entry* target = find(conversation, entry.amends)) {
    target->is_amended = true;
  } else {
    orphans_.emplace_back(conversation, entry.ticket);
  }
}

// Only call events are ever out of place, so an insertion sort suffices.
void Outbox::sort_by_number(Lane& lane) {
  std::deque<Entry>& entries = lane.entries;
  for (std::size_t at = 1; at < entries.size(); ++at) {
    for (std::size_t i = at; i > 0 && entries[i].number && entries[i].number < entries[i - 1].number; --i)
      std::swap(entries[i], entries[i - 1]);
  }
}

absl::Status Outbox::replay(const ConversationId& conversation, const JournalSent& record) {
  Lane& lane = lanes_[conversation];
  const OutboxSeq ticket(record.ticket());
  const OutboxSeq number(record.outbox_seq());
  const std::string& payload = record.payload().empty() ? record.unfinished() : record.payload();
  if (ticket == OutboxSeq() || payload.empty() || (record.payload().empty() && !lacks_a_file(record))) {
    return absl::InvalidArgumentError(absl::StrCat("journal: a message has no ticket or payload in conversation ",
                                                   conversation.hex(), ": the file is damaged or is not a journal"));
  }
  if (ticket <= lane.last_ticket) {  // said before: after a compaction that held it already, or it was named since
    if (number != OutboxSeq()) lane.next_number = std::max(lane.next_number, number.next());
    if (Entry* entry = find(conversation, ticket)) restore_entry(conversation, *entry, record);
    return absl::OkStatus();
  }
  if (size_ >= bounds::outbox_messages_max) {
    return absl::InvalidArgumentError(
        absl::StrCat("journal: more than ", bounds::outbox_messages_max,
                     " messages are unacknowledged: the file is damaged or is not a journal"));
  }
  if (number != OutboxSeq()) lane.next_number = number.next();
  lane.last_ticket = ticket;
  Entry entry;
  entry.ticket = ticket;
  entry.after = Seq(record.after_seq());
  entry.files = {record.files().begin(), record.files().end()};
  restore_entry(conversation, entry, record);
  lane.entries.push_back(std::move(entry));
  ++size_;
  ready_.insert(conversation);
  if (number == OutboxSeq()) unnumbered_.insert(conversation);
  return absl::OkStatus();
}

void Outbox::replay(const ConversationId& conversation, const JournalAnswered& record) {
  Lane& lane = lanes_[conversation];
  const auto it = std::find_if(lane.entries.begin(), lane.entries.end(),
                               [&](const Entry& entry) { return entry.ticket.value() == record.ticket(); });
  if (it == lane.entries.end()) return;
  if (record.seq() != 0) {
    lane.refused_below = 0;
  } else if (it->is_held && it->number) {
    // It was withdrawn. A crash may have lost the next record, which closes the gap in the numbers.
    lane.next_number = it->number;
    for (auto later = std::next(it); later != lane.entries.end(); ++later)
      later->number = std::exchange(lane.next_number, lane.next_number.next());
  } else if (it == lane.entries.begin()) {
    ++lane.refused_below;
  }
  remove(conversation, lane, it, Seq(record.seq()));
  if (lane.entries.empty()) unnumbered_.erase(conversation);
}

void Outbox::replay(const ConversationId& conversation, const JournalRenumbered& record) {
  Lane& lane = lanes_[conversation];
  OutboxSeq next(record.outbox_seq());
  for (const std::uint64_t ticket : record.tickets()) {
    if (Entry* entry = find(conversation, OutboxSeq(ticket)); entry != nullptr) entry->number = next;
    next = next.next();
  }
  sort_by_number(lane);
  lane.next_number = next;
  lane.refused_below = 0;
  unnumbered_.erase(conversation);
}

void Outbox::replay(const ConversationId& conversation, const JournalOutbox& record) {
  Lane& lane = lanes_[conversation];
  lane.last_ticket = std::max(lane.last_ticket, OutboxSeq(record.last_ticket()));
  if (record.next_outbox_seq() != 0) lane.next_number = OutboxSeq(record.next_outbox_seq());
  sort_by_number(lane);
  lane.refused_below = record.refused_below();
  lane.last_stored = std::max(lane.last_stored, OutboxSeq(record.last_stored()));
}

void Outbox::assume_held_have_left() {
  for (auto& [conversation, lane] : lanes_) {
    for (Entry& entry : lane.entries) entry.restore_held(false);
  }
}

void Outbox::compact(std::vector<JournalRecord>& out) const {
  for (const auto& [conversation, lane] : lanes_) {
    // A replay takes a ticket below an earlier one for a repetition.
    std::map<OutboxSeq, const Entry*> by_ticket;
    for (const Entry& entry : lane.entries) by_ticket[entry.ticket] = &entry;
    for (const auto& [ticket, entry] : by_ticket) describe(conversation, *entry, *out.emplace_back().mutable_sent());
    JournalOutbox& numbers = *out.emplace_back().mutable_outbox();
    numbers.set_conversation(conversation.str());
    numbers.set_last_ticket(lane.last_ticket.value());
    numbers.set_next_outbox_seq(lane.next_number.value());
    numbers.set_refused_below(lane.refused_below);
    if (!lane.entries.empty() && by_ticket.begin()->first < lane.last_stored) {
      numbers.set_last_stored(lane.last_stored.value());
    }
  }
}

}  // namespace chasqui::client
