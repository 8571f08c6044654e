// The outbox of a device that has got a new id (identity.h): what the old one has stored is found in the history, and
// the rest is numbered anew.
#include <algorithm>

#include "core/base/bounds.h"
#include "core/base/check.h"
#include "core/client/mentions.h"
#include "core/client/outbox.h"

namespace chasqui::client {
namespace {

constexpr std::size_t nonce_field_bytes = 2 + bounds::nonce_bytes;  // a payload begins with it

// The payload as it was before Outbox::name(); empty: it names nobody.
std::string but_for_mentions(const ConversationId& conversation, const std::string& payload) {
  Payload parsed;
  if (payload.find('@') == std::string::npos || !parsed.ParseFromString(payload)) return {};
  parsed.clear_mentions();
  if (conversation.is_group() && std::ranges::any_of(named_in(parsed), may_mean_everyone))
    parsed.set_mentions_everyone(true);
  return parsed.SerializeAsString();
}

// The search finds these, however old they are (core/shard/floor.h).
bool outlives_floor(const std::string& payload) {
  Payload parsed;
  return parsed.ParseFromString(payload) && (parsed.has_change() || parsed.about().kind() == About::DELETION);
}

}  // namespace

void Outbox::on_device_changed() {
  CHASQUI_ASSERT(in_flight_ == 0, "a device changes between sessions");
  for (auto& [conversation, lane] : lanes_) {
    lane.next_number = OutboxSeq(1);
    lane.refused_below = 0;
    lane.attempts = 0;
    lane.retry_at = MonoTime{};
    for (Entry& entry : lane.entries) entry.number = OutboxSeq();
    if (!lane.entries.empty()) unnumbered_.insert(conversation);
  }
  retries_.clear_all();
}

void Outbox::on_history_restored() {
  for (auto& [conversation, lane] : lanes_) {
    lane.last_stored = OutboxSeq();
    lane.refused_below = lane.next_number.value();  // the server may lack any number, and its next one is adopted
    lane.known = Seq();
    for (Entry& entry : lane.entries) entry.after = Seq();
  }
}

std::optional<ConversationId> Outbox::next_unnumbered() const {
  if (unnumbered_.empty()) return std::nullopt;
  return *unnumbered_.begin();
}

Seq Outbox::search_after(const ConversationId& conversation) const {
  const auto it = lanes_.find(conversation);
  if (it == lanes_.end() || it->second.entries.empty()) return Seq();
  Seq after = it->second.entries.front().after;
  for (const Entry& entry : it->second.entries) after = std::min(after, entry.after);
  return after;
}

std::optional<OutboxSeq> Outbox::found(const ConversationId& conversation, const Event& event, Seq seq) {
  const auto it = lanes_.find(conversation);
  if (it == lanes_.end()) return std::nullopt;
  const std::string said = but_for_mentions(conversation, event.payload());
  const std::string_view nonce = std::string_view(event.payload()).substr(0, nonce_field_bytes);
  const auto is_it = [&](const Entry& entry) {
    if (view(entry.digest) == event.digest()) return true;
    // It may have left with files as another life of this device has brought them.
    if (!entry.files.empty() && nonce.size() == nonce_field_bytes && entry.payload.starts_with(nonce)) return true;
    // Of what is erased only the digest is left. It may have left before anybody said whom it names.
    if (event.payload().empty()) {
      const std::string unnamed = but_for_mentions(conversation, entry.payload);
      return !unnamed.empty() && view(blake2b_256(unnamed)) == event.digest();
    }
    return !said.empty() && entry.payload.starts_with(nonce) && but_for_mentions(conversation, entry.payload) == said;
  };
  for (const Entry& entry : it->second.entries) {
    // The server recognizes a numbered message by itself, once it can be sent.
    if (!(is_unnumbered(conversation) || entry.is_unfinished) || !is_it(entry)) continue;
    const OutboxSeq ticket = entry.ticket;
    drop_found(conversation, ticket, seq);
    return ticket;
  }
  return std::nullopt;
}

void Outbox::drop_found(const ConversationId& conversation, OutboxSeq ticket, Seq seq) {
  if (find(conversation, ticket)->is_unfinished) return drop_local(conversation, ticket, seq);
  drop(conversation, lanes_[conversation], ticket, seq);
}

std::vector<OutboxSeq> Outbox::drop_overtaken(const ConversationId& conversation) {
  std::vector<OutboxSeq> tickets;
  Lane& lane = lanes_[conversation];
  for (const Entry& entry : lane.entries) {
    if (entry.ticket < lane.last_stored) tickets.push_back(entry.ticket);
  }
  for (const OutboxSeq ticket : tickets) drop(conversation, lane, ticket, Seq());
  return tickets;
}

std::vector<OutboxSeq> Outbox::drop_untraceable(const ConversationId& conversation, Seq floor, WallTime until) {
  constexpr std::int64_t clock_error_ms = 600'000;
  std::vector<OutboxSeq> tickets;
  Lane& lane = lanes_[conversation];
  for (const Entry& entry : lane.entries) {
    // After a restore of the device, even a message that its journal calls held may have been sent.
    const bool may_be_stored = entry.is_replayed || entry.may_have_left;
    const bool is_old_enough = entry.after < floor && entry.queued.ms - clock_error_ms <= until.ms;
    if (may_be_stored && is_old_enough && !outlives_floor(entry.payload)) tickets.push_back(entry.ticket);
  }
  for (const OutboxSeq ticket : tickets) drop_found(conversation, ticket, Seq());
  return tickets;
}

void Outbox::number_from_1(const ConversationId& conversation) {
  renumber(conversation, lanes_[conversation], OutboxSeq(1));
}

// A queued message must not refer to whichever event reuses the seq of its lost target.
void Outbox::rewind(const ConversationId& conversation, Seq last) {
  const auto lane = lanes_.find(conversation);
  if (lane == lanes_.end()) return;
  for (Entry& entry : lane->second.entries) {
    entry.after = std::min(entry.after, last);
    Payload payload;
    if (!payload.ParseFromString(entry.payload) || payload.about().seq() <= last.value()) continue;
    if (payload.about().kind() == About::REPLY || payload.about().kind() == About::EDIT) {
      payload.clear_about();  // its content is sent as a new message
    } else {
      payload.mutable_about()->set_seq(std::uint64_t{1} << 52);  // the server refuses it as NOT_FOUND
    }
    entry.set_payload(payload.SerializeAsString());
  }
}

}  // namespace chasqui::client
