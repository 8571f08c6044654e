#include "core/shard/gates.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/base/points.h"
#include "core/shard/direct.h"
#include "core/shard/steps.h"

namespace chasqui::shard {
namespace {

client::Gate gate_of(std::uint32_t stance, bool needs_no_acceptance) {
  if (stance == state::BLOCKED) return client::BLOCKED;
  return stance == state::ACCEPTED || needs_no_acceptance ? client::OPEN : client::REQUEST;
}

ToldMarks told_to_other(const state::Header& header, const ConversationId& conversation, UserId user) {
  return told_of(header, conversation, user, conversation.other_than(user));
}

// Freezes the marks that the other member sees, for as long as a gate keeps new ones back.
void keep_told(state::Header& header, const ConversationId& conversation, UserId user) {
  CHASQUI_ASSERT(!conversation.is_with_oneself(), "a gate stands between two users");
  const ToldMarks told = told_to_other(header, conversation, user);
  state::DirectMember& kept = member(header, conversation, user);
  kept.set_told_delivered(told.delivered.value());
  kept.set_told_read(told.read.value());
}

// The same, and they stay frozen after the gate has opened, until a mark moves.
void hold(state::Header& header, const ConversationId& conversation, UserId user) {
  keep_told(header, conversation, user);
  member(header, conversation, user).set_held(true);
}

// When the other heard of it. Of what was kept from him until now no other time is noted: it would say when somebody
// whose gate was not open yet, or who had blocked him, was there.
void note_steps(state::Header& header, const ConversationId& conversation, UserId user, const ToldMarks& before,
                LogTime time) {
  CHASQUI_ASSERT(tells_marks(header, conversation, user), "times are noted only of marks that the other is told");
  const ToldMarks now = told_to_other(header, conversation, user);
  state::MemberSteps& steps = *member(header, conversation, user).mutable_steps();
  if (now.delivered > before.delivered) note_step(*steps.mutable_delivered(), now.delivered.value(), time);
  if (now.read > before.read) note_step(*steps.mutable_read(), now.read.value(), time);
}

// Sends the receipts that were withheld while the gate was closed.
void tell_kept(state::Header& header, const ConversationId& conversation, UserId user, LogTime time, Effects& effects) {
  const state::DirectMember& own = member(header, conversation, user);
  if (own.held() || own.delivered() == 0 || !tells_marks(header, conversation, user)) return;
  CHASQUI_MARK("kept_marks_told");
  note_steps(header, conversation, user, {}, time);
  effects.consequences.push_back(
      MarksMoved{conversation, user, Seq(own.delivered()), Seq(own.read()), Seq(own.read_told())});
}

}  // namespace

client::Gate gate_of(const state::DirectMember& member) {
  return gate_of(member.stance(), member.opened() || member.trusted());
}

client::Gate gate_of(const state::Index& entry, const ConversationId& conversation) {
  if (conversation.is_group() || conversation.is_with_oneself()) return client::OPEN;
  return gate_of(entry.stance(), entry.opened() || entry.trusted());
}

bool is_invitation(const state::Index& entry) {
  return entry.invited() > entry.head() && entry.invited() > entry.invitation_ended();
}

bool is_withheld(const state::Header& header, const ConversationId& conversation, UserId sender) {
  if (conversation.is_with_oneself()) return false;
  return gate_of(*member(&header, conversation, conversation.other_than(sender))) == client::BLOCKED;
}

bool tells_marks(const state::Header& header, const ConversationId& conversation, UserId user) {
  if (conversation.is_with_oneself()) return true;
  const client::Gate own = gate_of(*member(&header, conversation, user));
  const client::Gate others = gate_of(*member(&header, conversation, conversation.other_than(user)));
  return own == client::OPEN && others != client::BLOCKED;
}

void marks_moved(state::Header& header, const ConversationId& conversation, UserId user, const ToldMarks& before,
                 LogTime time, Effects& effects) {
  state::DirectMember& own = member(header, conversation, user);
  const bool is_private = !tells_marks(header, conversation, user);
  if (is_private) CHASQUI_MARK("marks_kept");
  if (!is_private) {
    own.clear_held();
    own.clear_told_delivered();
    own.clear_told_read();
    note_steps(header, conversation, user, before, time);
  }
  effects.consequences.push_back(MarksMoved{.conversation = conversation,
                                            .user = user,
                                            .delivered = Seq(own.delivered()),
                                            .read = Seq(own.read()),
                                            .read_told = Seq(own.read_told()),
                                            .is_private = is_private});
}

void learn_stance(const ShardView& view, state::Header& header, const ConversationId& conversation, UserId user,
                  std::uint32_t stance, std::uint64_t version, Effects& effects) {
  if (conversation.is_with_oneself() || version <= member(header, conversation, user).stance_version()) return;
  const client::Gate before = gate_of(member(header, conversation, user));
  if (stance == state::BLOCKED && before != client::BLOCKED) {
    hold(header, conversation, user);
    hold(header, conversation, conversation.other_than(user));
  }
  state::DirectMember& own = member(header, conversation, user);
  const bool takes_back = before == client::OPEN && gate_of(stance, own.opened() || own.trusted()) == client::REQUEST;
  if (takes_back && view.level() >= levels::told_stands) keep_told(header, conversation, user);
  own.set_stance(stance);
  own.set_stance_version(version);
  const bool opens = before != client::OPEN && gate_of(own) == client::OPEN;
  if (opens) tell_kept(header, conversation, user, view.time(), effects);
}

bool learn_written(state::Header& header, const ConversationId& conversation, UserId user, LogTime time,
                   Effects& effects) {
  state::DirectMember& own = member(header, conversation, user);
  if (own.opened() || conversation.is_with_oneself()) return false;
  const client::Gate before = gate_of(own);
  own.set_opened(true);
  if (before == client::REQUEST) tell_kept(header, conversation, user, time, effects);
  return true;
}

bool learn_trusted(state::Header& header, const ConversationId& conversation, UserId user, LogTime time,
                   Effects& effects) {
  state::DirectMember& own = member(header, conversation, user);
  if (own.trusted() || conversation.is_with_oneself()) return false;
  const client::Gate before = gate_of(own);
  own.set_trusted(true);
  if (before == client::REQUEST) tell_kept(header, conversation, user, time, effects);
  return true;
}

void note_withheld(const ConversationId& conversation, bool as_message, client::Event& event, state::Header& header) {
  CHASQUI_ASSERT(event.seq() == header.head(), "withheld messages are counted up to the head");
  if (event.withheld() && as_message) {
    state::DirectMember& reader = member(header, conversation, conversation.other_than(UserId(event.sender())));
    reader.set_withheld(reader.withheld() + 1);
  }
  event.set_withheld_from_lower(member(header, conversation, conversation.lower()).withheld());
  event.set_withheld_from_higher(member(header, conversation, conversation.higher()).withheld());
}

std::uint64_t withheld_up_to(const client::Event& event, const ConversationId& conversation, UserId reader) {
  return reader == conversation.lower() ? event.withheld_from_lower() : event.withheld_from_higher();
}

bool holds_withheld(const client::Event& event) {
  return event.withheld_from_lower() != 0 || event.withheld_from_higher() != 0;
}

client::Event as_seen(client::Event event, UserId reader) {
  const bool is_own = event.sender() == reader.value();
  if (event.withheld() && !is_own) {
    CHASQUI_MARK("withheld_as_digest");
    client::Event husk;
    husk.set_seq(event.seq());
    husk.set_digest(std::move(*event.mutable_digest()));
    husk.set_chain(std::move(*event.mutable_chain()));
    husk.set_link(event.link());
    husk.set_withheld(true);
    // What is taken back is taken back everywhere: he learns no more than that the earlier one is gone.
    if (event.about().kind() == client::About::DELETION) *husk.mutable_about() = event.about();
    return husk;
  }
  if (event.edits_withheld() && !is_own) {
    if (event.about().kind() == client::About::EDIT) {
      event.set_edited_before(event.shown_edit());
    } else {
      event.set_edited_by(event.shown_edit());
      event.set_edits(event.shown_edits());
    }
  }
  event.clear_withheld();
  event.clear_edits_withheld();
  event.clear_shown_edit();
  event.clear_shown_edits();
  event.clear_withheld_from_lower();
  event.clear_withheld_from_higher();
  return event;
}

bool is_seen_alike(const client::Event& event) {
  return !event.withheld() && !event.edits_withheld();
}

bool sees_pin(const state::Header& header, std::uint64_t seq, UserId reader) {
  return std::none_of(header.pins_withheld().begin(), header.pins_withheld().end(),
                      [&](const state::WithheldPin& pin) { return pin.seq() == seq && pin.user() == reader.value(); });
}

}  // namespace chasqui::shard
