#include "sim/spec/live_updates.h"

#include "sim/spec/accounts.h"
#include "sim/spec/guests.h"
#include "sim/spec/reading.h"

namespace chasqui::sim::spec {
namespace {

ConversationId pushed_conversation(const std::string& bytes) {
  const std::optional<ConversationId> id = ConversationId::parse(bytes);
  require(id.has_value(), "a pushed frame names no conversation");
  return *id;
}

// In a group, a member hears only of the watermarks that pass one of their own events that still has a row.
bool passes_event_of(const State& state, const ConversationId& id, UserId sender, Seq before, Seq after) {
  for (Seq seq = before.next(); seq <= after; seq = seq.next()) {
    if (!id.is_group() || (state.model.event(id, seq)->sender == sender && !state.model.is_deleted(id, seq)))
      return true;
  }
  return false;
}

}  // namespace

bool LiveUpdates::take(const client::ServerFrame& frame) {
  if (frame.has_hello()) synced_version_ = frame.hello().sync().top_version();
  if (frame.request_id() != 0) return false;
  if (frame.has_push() || frame.has_head()) {
    const client::Event& event = frame.push().event();
    const ConversationId id = pushed_conversation(frame.push().conversation() + frame.head().conversation());
    known_heads_[id] = std::max({known_heads_[id], Seq(event.seq()), Seq(frame.head().seq())});
    if (frame.has_push()) last_pushed_[{id, UserId(event.sender())}] = Seq(event.seq());
    require(frame.head().version() == 0 || frame.head().version() > synced_version_,
            "a session gets a head that its Hello has covered");
  }
  const auto take_marks = [this](const std::string& conversation, const auto& marks) {
    received_marks_[{pushed_conversation(conversation), UserId(marks.user())}] = {Seq(marks.delivered_seq()),
                                                                                  Seq(marks.read_seq())};
  };
  if (frame.has_receipt()) take_marks(frame.receipt().conversation(), frame.receipt());
  for (const client::MemberMarks& marks : frame.group_receipts().members())
    take_marks(frame.group_receipts().conversation(), marks);
  if (frame.has_head()) received_heads_[pushed_conversation(frame.head().conversation())].MergeFrom(frame.head());
  for (const client::Presence& pushed : frame.presences().presences()) {
    require(presences_.contains(UserId(pushed.user())), "a session gets the presence of a user whom it does not watch");
    Presence& presence = presences_[UserId(pushed.user())];
    presence.is_online = pushed.is_online();
    presence.is_pushed = pushed.is_online() || pushed.last_seen_ms() != 0;
  }
  return frame.has_presences() || frame.has_receipt() || frame.has_group_receipts() || frame.has_head();
}

void LiveUpdates::watch(const State& state, const client::Presences& presences) {
  for (auto& [user, presence] : presences_) presence.is_watched = false;
  for (const client::Presence& one : presences.presences())
    presences_[UserId(one.user())] = {one.is_online(), state.accounts.at(UserId(one.user())).privacy.presence()};
}

// A session may have closed at the very end of a step, so its user may seem online for another one.
void LiveUpdates::check_presence(const State& state, const Account& reader) {
  for (auto& [id, presence] : presences_) {
    const Account& user = state.accounts.at(id);
    const bool is_shown = shows_presence(state, user, reader);
    require(!std::exchange(presence.is_pushed, false) || is_shown || presence.is_watched, reader.handle(),
            " gets the hidden presence of ", user.handle());
    presence.is_watched &= is_shown && user.privacy.presence() == presence.audience;
    presence.steps_wrong = presence.is_watched && presence.is_online != user.is_online() ? presence.steps_wrong + 1 : 0;
    require(presence.steps_wrong < 3, reader.handle(), " has not been told for three steps that ", user.handle(),
            user.is_online() ? " is online" : " is offline");
  }
}

void LiveUpdates::check_marks(const State& state, const Account& reader, const Member& member, bool is_lossy) {
  const auto& [id, user] = member;
  const Model::Marks marks = visible_marks(state, id, user, reader);
  const auto [earlier, is_new] = earlier_marks_.try_emplace(member);
  const Marks before = std::exchange(earlier->second, marks);
  if (const auto received = received_marks_.extract(member)) {
    const Marks& told = received.mapped();
    // A watermark can move twice in a step. In a group, the second move is pushed only if it passes an own event.
    const auto is_current = [&](Seq earlier_seq, Seq told_seq, Seq seq) {
      return told_seq == seq || (id.is_group() && earlier_seq < told_seq && told_seq < seq &&
                                 !passes_event_of(state, id, reader.id, told_seq, seq));
    };
    return require(is_current(before.delivered, told.delivered, marks.delivered) && told.read == marks.read,
                   reader.handle(), " gets the receipt ", told.delivered.value(), "/", told.read.value(), " of ",
                   state.accounts.at(user).handle(), " instead of ", marks.delivered.value(), "/", marks.read.value());
  }
  if (is_new || (id.is_group() && user == reader.id)) return;
  // A lost receipt is repeated only if the session waits for it.
  const auto is_due = [&, own = last_pushed_[{id, reader.id}]](Seq from, Seq to) {
    return is_lossy ? user != reader.id && from < own && own <= to : passes_event_of(state, id, reader.id, from, to);
  };
  require(!is_due(before.delivered, marks.delivered) && !(saw_reads_ && is_due(before.read, marks.read)),
          reader.handle(), " gets no receipt of ", state.accounts.at(user).handle());
}

void LiveUpdates::check_head(const Account& reader, const ConversationId& id) {
  const Seq head = reader.chats.at(id).head;
  if (is_first_step_) known_heads_[id] = head;
  require(known_heads_[id] >= head, reader.handle(), " does not learn of event ", head.value(), " of ", id.hex());
}

void LiveUpdates::check_step(const State& state, const Account& reader, bool is_lossy) {
  const std::size_t departures = std::erase_if(earlier_marks_, [&](const auto& one) {
    return !is_member(state, one.first.first, reader.id) || !is_member(state, one.first.first, one.first.second);
  });
  for (const auto& [id, chat] : reader.chats) {
    check_head(reader, id);
    const auto received = received_heads_.extract(id);
    if (!is_member(state, id, reader.id)) {
      earlier_unread_.erase(id);
      continue;
    }
    for (const auto& [user, account] : state.accounts) {
      if (is_member(state, id, user)) check_marks(state, reader, {id, user}, is_lossy);
    }
    const Model::Unread unread = state.model.unread(id, reader.id);
    const Model::Unread before = std::exchange(earlier_unread_.try_emplace(id, unread).first->second, unread);
    // A client counts the messages that are pushed to it, so only a decrease needs a frame.
    require(!received.empty() || unread.messages >= before.messages, reader.handle(),
            " is not told that messages have been read");
    if (!received) continue;
    const client::Head& head = received.mapped();
    require(head.seq() <= state.model.head(id).value() &&
                head.read() <= state.model.marks(id, reader.id).read.value() &&
                (!head.has_gate() || head.gate() == gate_of(state, reader, id)) &&
                (head.messages() == 0 ||
                 head.messages() == std::min(head.messages(), head.messages_read()) + unread.messages),
            reader.handle(), " gets the wrong head {", text_of(head), "} with ", unread.messages, " unread messages");
  }
  for (const auto& [member, marks] : std::exchange(received_marks_, {}))
    require(state.model.has_part(member.first, reader.id) && state.model.has_part(member.first, member.second),
            reader.handle(), " gets a stranger's receipt");
  received_heads_.clear();
  is_first_step_ = false;
  check_presence(state, reader);
  if (departures > 0 && is_confined(state, reader.id)) watch(state, {});  // The server may end its watches.
  saw_reads_ = reader.privacy.read_receipts();
}

}  // namespace chasqui::sim::spec
