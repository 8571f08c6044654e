// log.proto, ApplyRetention: "The floor stays below the head and the last message that each member can see. Group
// changes, deletions and deleted messages keep their rows."
#include "sim/model/model.h"

namespace chasqui::sim {
namespace {

bool counts_as_message(const Model::Event& event) {
  return !event.is_change && event.about_kind <= client::About::REPLY;
}

}  // namespace

Seq Model::floor(const ConversationId& id) const {
  const Conversation* known = conversation(id);
  return Seq(known == nullptr ? 0 : known->floor);
}

bool Model::is_deleted(const Conversation& conversation, Seq seq) {
  if (!seq || seq.value() > conversation.floor) return false;
  const Event& event = conversation.events[seq.value() - 1];
  return !event.is_change && event.about_kind != client::About::DELETION && !event.has_deletion;
}

bool Model::is_deleted(const ConversationId& id, Seq seq) const {
  return conversation(id) != nullptr && is_deleted(*conversation(id), seq);
}

bool Model::can_raise_floor(const ConversationId& id) const {
  const Conversation& known = *conversation(id);
  if (known.floor == known.retention_seq || known.floor + 1 == known.events.size()) return false;
  return !is_last_message(id, Seq(known.floor + 1), head(id));
}

bool Model::is_last_message(const ConversationId& id, Seq seq, Seq up_to) const {
  const auto is_last_for = [&](UserId reader) {
    const auto is_seen = [&](Seq at) {
      const Event& candidate = *event(id, at);
      return counts_as_message(candidate) && (!candidate.withheld || candidate.sender == reader);
    };
    if (!is_seen(seq)) return false;
    for (Seq later = seq.next(); later <= up_to; later = later.next()) {
      if (is_seen(later)) return false;
    }
    return true;
  };
  return id.is_group() ? is_last_for(UserId()) : is_last_for(id.lower()) || is_last_for(id.higher());
}

// A member's unread messages are counted again when they read, when they join, and when they send a message with more
// than 64 of their own unread. The messages below the floor then count as read.
void Model::recount_after(const ConversationId& id, Seq seq) {
  Conversation& known = conversation_at(id);
  if (known.floor == 0) return;
  const Event& event = known.events[seq.value() - 1];
  const GroupModel* members = group(id);
  if (event.is_change) {
    for (const UserId user : members->who_knew()) {
      if (members->joined(user) == seq) known.counted_floors[user] = known.floor;
    }
  }
  if (!counts_as_message(event)) return;
  std::uint64_t own = 0;
  const std::uint64_t from = std::max(marks(id, event.sender).read.value(), known.counted_floors[event.sender]);
  for (std::uint64_t i = from; i < seq.value(); ++i) {
    const Event& earlier = known.events[i];
    const bool was_member = members == nullptr || members->was_member(event.sender, Seq(i + 1));
    if (earlier.sender == event.sender && counts_as_message(earlier) && was_member) ++own;
  }
  if (own > at_most(64)) known.counted_floors[event.sender] = known.floor;
}

}  // namespace chasqui::sim
