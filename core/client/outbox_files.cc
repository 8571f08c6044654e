// The outbox's files: messages wait for them, one of a conversation is brought at a time, and the owner does it.
//
// A file belongs to the conversation it is sent to, and a server forgets within a day what no message names. So files
// are brought in the order of their messages, when it is their turn; and a message whose files were forgotten all the
// same, since it waited for so long behind others or without a connection, has them brought once more.
#include <algorithm>
#include <utility>

#include "core/base/bounds.h"
#include "core/base/check.h"
#include "core/client/outbox.h"

namespace chasqui::client {
namespace {

// Refused so soon after the first of its files was there, a message is refused for another reason.
constexpr Duration kept_at_least = seconds(20 * 3'600);

bool is_there(const Attachment& attachment) {
  return attachment.hash().size() == bounds::digest_bytes;
}

}  // namespace

void Outbox::set_unfinished(Entry& entry, bool on) {
  if (entry.is_unfinished == on) return;
  entry.is_unfinished = on;
  on ? ++unfinished_ : --unfinished_;
  if (on) wrote_unfinished_ = true;
}

std::optional<FileToBring> Outbox::next_file(MonoTime now) {
  while (const auto due = files_later_.pop_due(now)) files_wanted_.insert(*due);
  while (!files_wanted_.empty() && files_under_way_.size() < files_at_once_max) {
    auto it = files_wanted_.upper_bound(last_file_);  // each conversation in its turn
    if (it == files_wanted_.end()) it = files_wanted_.begin();
    const ConversationId conversation = *it;
    files_wanted_.erase(it);
    if (files_under_way_.contains(conversation)) continue;
    const std::deque<Entry>& entries = lanes_[conversation].entries;
    const auto entry = std::ranges::find_if(entries, [](const Entry& each) { return each.is_unfinished; });
    if (entry == entries.end() || !journal_.is_safe(entry->record)) continue;
    Payload payload;
    (void)payload.ParseFromString(entry->payload);
    const auto& files = payload.files().attachments();
    const auto place = static_cast<std::uint32_t>(std::ranges::find_if_not(files, is_there) - files.begin());
    CHASQUI_ASSERT(place < entry->files.size() && place < static_cast<std::uint32_t>(files.size()),
                   "an unfinished message lacks a file");
    files_under_way_[conversation] = {entry->ticket, place};
    last_file_ = conversation;
    return FileToBring{conversation, entry->ticket, place, entry->files[place], files[static_cast<int>(place)]};
  }
  return std::nullopt;
}

// False: it was not under way.
bool Outbox::land_file(const ConversationId& conversation, OutboxSeq ticket, std::uint32_t place) {
  const auto it = files_under_way_.find(conversation);
  if (it == files_under_way_.end() || it->second != std::pair(ticket, place)) return false;
  files_under_way_.erase(it);
  return true;
}

// The upload's result is ignored from now on, and the conversation's next file need not wait for it.
void Outbox::abandon_upload(const ConversationId& conversation, OutboxSeq ticket) {
  if (const auto it = files_under_way_.find(conversation); it != files_under_way_.end() && it->second.first == ticket) {
    files_under_way_.erase(it);
    doubted_.erase(conversation);
  }
  files_wanted_.insert(conversation);
}

void Outbox::on_file_brought(const ConversationId& conversation, OutboxSeq ticket, std::uint32_t place,
                             const Attachment& attachment, MonoTime now) {
  CHASQUI_ASSERT(is_there(attachment), "a file that was brought has a hash");
  if (!land_file(conversation, ticket, place)) return;
  lanes_[conversation].file_attempts = 0;
  files_wanted_.insert(conversation);
  Entry* entry = find(conversation, ticket);
  if (entry == nullptr || !entry->is_unfinished) return;  // given up, or found in the history
  Payload payload;
  (void)payload.ParseFromString(entry->payload);
  auto& files = *payload.mutable_files()->mutable_attachments();
  if (std::ranges::none_of(files, is_there)) entry->first_file_at = now;
  files[static_cast<int>(place)] = attachment;
  if (payload.ByteSizeLong() > text_bytes_max + bounds::payload_overhead_bytes_max) {
    files[static_cast<int>(place)].clear_preview();
  }
  entry->set_payload(payload.SerializeAsString());
  set_unfinished(*entry, !std::ranges::all_of(files, is_there));
  record_sent(conversation, *entry);
}

void Outbox::on_file_delayed(const ConversationId& conversation, OutboxSeq ticket, std::uint32_t place, MonoTime now) {
  if (!land_file(conversation, ticket, place)) return;
  Lane& lane = lanes_[conversation];
  files_later_.set(conversation, now + full_jitter(random_, retry_base_, retry_cap_, lane.file_attempts));
  if (lane.file_attempts < 30) ++lane.file_attempts;
}

std::vector<FileToBring> Outbox::files_to_bring() const {
  std::vector<FileToBring> all;
  if (unfinished_ == 0) return all;
  for (const auto& [conversation, lane] : lanes_) {
    for (const Entry& entry : lane.entries) {
      Payload payload;
      if (!entry.is_unfinished || !payload.ParseFromString(entry.payload)) continue;
      for (std::uint32_t place = 0; place < entry.files.size(); ++place) {
        const Attachment& file = payload.files().attachments(static_cast<int>(place));
        if (!is_there(file)) all.push_back({conversation, entry.ticket, place, entry.files[place], file});
      }
    }
  }
  return all;
}

bool Outbox::waits_for_file(const ConversationId& conversation, OutboxSeq ticket) {
  const Entry* entry = find(conversation, ticket);
  return entry != nullptr && entry->is_unfinished;
}

// Nothing from that number on is in flight. What is to be renumbered from below it, once all is answered, still is.
void Outbox::move_up(const ConversationId& conversation, Lane& lane, OutboxSeq from) {
  const OutboxSeq later = lane.renumber_from;
  const std::uint64_t refused_below = lane.refused_below;
  renumber(conversation, lane, from);
  lane.refused_below = refused_below;
  lane.renumber_from = later;
}

// The server does not have them any more. What it refused has taken its number, and nothing behind it has left.
bool Outbox::bring_again(const ConversationId& conversation, Lane& lane, Entry& entry, const Error& error,
                         MonoTime now) {
  // If later numbers are taken, a copy of this device may have sent the message again, so the refusal is not final.
  const bool is_copied = error.next_outbox_seq() > entry.number.next().value();
  const bool is_too_soon = !is_copied && entry.first_file_at && now - *entry.first_file_at < kept_at_least;
  if (entry.files.empty() || is_too_soon) return false;
  const OutboxSeq next = error.next_outbox_seq() == entry.number.value() ? entry.number : entry.number.next();
  Payload payload;
  (void)payload.ParseFromString(entry.payload);
  for (Attachment& file : *payload.mutable_files()->mutable_attachments()) file.clear_hash();
  entry.set_payload(payload.SerializeAsString());
  set_unfinished(entry, true);
  entry.is_held = true;
  entry.may_have_left = false;
  entry.number = OutboxSeq();
  move_up(conversation, lane, next);
  lane.refused_below = 0;
  lane.has_new_call_event = true;  // One may have waited for this answer.
  record_sent(conversation, entry);
  return true;
}

}  // namespace chasqui::client
