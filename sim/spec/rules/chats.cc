// The rules for a user's list of chats, their private settings, and blocks.
#include <algorithm>
#include <string>

#include "absl/strings/str_cat.h"
#include "sim/spec/guests.h"
#include "sim/spec/reading.h"
#include "sim/spec/rules/rules.h"
#include "sim/spec/sending.h"

namespace chasqui::sim::spec {
namespace {

// A withheld message counts as news for a deleted chat once the index has heard of it, which may be early.
bool has_certain_state(const State& state, const ConversationId& id, const Chat& chat) {
  const Seq deleted(chat.settings.deleted_seq());
  return id.is_group() || !deleted || chat.head == deleted || chat.head == state.model.head(id);
}

Chat& listed_chat(Step& step, const ConversationId& id) {
  step.stop_if(!step.caller().chats.contains(id), client::NOT_FOUND);
  step.assume(has_certain_state(step.state, id, step.caller().chats[id]));
  return step.caller().chats[id];
}

void hide_events(Chat& chat, std::uint64_t first, std::uint64_t last) {
  for (std::uint64_t seq = first; seq <= last; ++seq) chat.hidden.insert(seq);
  drop_if(*chat.settings.mutable_starred(), [&](std::uint64_t seq) { return chat.hidden.contains(seq); });
}

void change_settings(Step& step, const ConversationId& id, const client::ChangeChat& change) {
  step.refuse_if(change.is_archived() && change.is_pinned(), client::INVALID_ARGUMENT);
  Chat& chat = listed_chat(step, id);
  step.accept();
  chat.settings = changed_settings(chat.settings, change, [&](Seq seq) { return chat.hidden.contains(seq.value()); });
}

void describe_settings(const Step& step, const ConversationId& id, api::ChatSettings& out) {
  const Chat& chat = step.caller().chats.at(id);
  const client::ChatSettings& settings = chat.settings;
  out.set_is_muted(settings.muted_until_ms() > step.state.now_ms);
  if (out.is_muted() && settings.muted_until_ms() != indefinitely_ms) out.set_muted_until_ms(settings.muted_until_ms());
  out.set_allows_mentions(settings.allows_mentions());
  out.set_is_archived(settings.is_archived());
  out.set_is_pinned(settings.is_pinned());
  out.set_is_marked_unread(settings.is_marked_unread());
  *out.mutable_starred() = settings.starred();
  out.set_is_deleted(settings.deleted_seq() != 0);
  for (Seq seq(settings.deleted_seq() + 1); out.is_deleted() && seq <= chat.head; seq = seq.next())
    out.set_is_deleted(!is_message(*step.state.model.event(id, seq)));
}

void describe_hidden(const Step& step, const ConversationId& id, client::ServerFrame& expected) {
  client::HiddenEvents& out = *expected.mutable_hidden();
  out.set_conversation(id.str());
  step.actual(expected).mutable_hidden()->mutable_settings();  // Absent settings are the default ones.
  const Chat chat = step.caller().chats.contains(id) ? step.caller().chats[id] : Chat();
  *out.mutable_settings() = chat.settings;
  for (const std::uint64_t seq : chat.hidden) {
    if (!chat.hidden.contains(seq - 1)) out.add_ranges(seq);
    if (!chat.hidden.contains(seq + 1)) out.add_ranges(seq);
  }
}

void read_up_to(Step& step, const ConversationId& id, Seq seq) {
  commit(step.state, LoggedMark{id, step.caller_id(), Seq(), seq, !step.caller().privacy.read_receipts()});
  if (step.caller().chats.contains(id)) step.caller().chats[id].settings.set_is_marked_unread(false);
}

void clear_messages(Step& step, const std::string& name, bool deletes_chat) {
  const ConversationId id = step.conversation(name);
  require_reader(step, id);
  step.accept();
  const Seq last = last_visible(step.state, id, step.caller_id());
  if (!last) return;
  Chat& chat = step.caller().chats[id];
  hide_events(chat, 1, last.value());
  read_up_to(step, id, last);
  if (!deletes_chat) return;
  chat.settings.set_deleted_seq(last.value());
  chat.settings.set_is_archived(false);
  chat.settings.set_is_pinned(false);
}

void set_stance(Step& step, UserId other, client::Gate gate) {
  Account& caller = step.caller();
  step.refuse_if(other == caller.id, client::INVALID_ARGUMENT);
  step.accept();
  if (caller.stance(other) == gate) return;
  const ConversationId id = ConversationId::direct(caller.id, other);
  caller.stances[other] = gate;
  caller.declined.erase(other);
  caller.chats[id];
  LoggedNotice notice{caller.id, id, {}, {}};
  notice.stance = {static_cast<std::uint32_t>(gate == client::REQUEST ? state::Stance{}
                                              : gate == client::OPEN  ? state::ACCEPTED
                                                                      : state::BLOCKED),
                   step.state.model.applied({}).value()};
  commit(step.state, notice);
}

void set_stance_over_http(Step& step, const std::string& name, client::Gate gate, api::BlockState& expected) {
  const ConversationId id = step.conversation(name);
  step.stop_if(id.is_group(), client::INVALID_ARGUMENT);
  require_reader(step, id);
  const UserId other = id.other_than(step.caller_id());
  // Unblocking leaves an accepted chat as it is.
  set_stance(step, other, gate == client::REQUEST && !step.caller().blocks(other) ? step.caller().stance(other) : gate);
  expected.set_is_blocked(gate == client::BLOCKED);
  expected.set_is_in_force(true);
}

void describe_group_entry(const Step& step, const ConversationId& id, const Chat& chat, api::Conversation& out) {
  const GroupModel& group = *step.state.model.group(id);
  const std::string& title = step.state.conversations.at(id).title;
  if (group.is_member(step.caller_id())) out.set_title(title);
  if (manages_group(step.state, step.caller_id(), id) && !group.join_requests().empty())
    out.set_join_request_count(static_cast<std::uint32_t>(group.join_requests().size()));
  if (!chat.is_invitation) return;
  out.mutable_invitation()->set_title(title);
  out.mutable_invitation()->mutable_invited_by()->set_id(inviter_of(step.state, step.caller(), id).value());
}

}  // namespace

void http::list_conversations(Step& step, const api::ListConversationsRequest& request,
                              api::ConversationPage& expected) {
  for (const auto& [id, chat] : step.caller().chats) step.assume(has_certain_state(step.state, id, chat));
  step.accept();
  const Account& caller = step.caller();
  for (const auto& [id, chat] : caller.chats) {
    if (id.is_group() && !chat.head && !chat.is_invitation) continue;
    api::Conversation& item = *expected.add_items();
    item.set_id(id.str());
    item.set_is_group(id.is_group());
    item.set_last_seq(chat.head.value());
    item.set_read_seq(step.state.model.marks(id, caller.id).read.value());
    item.set_unread(step.state.model.unread(id, caller.id).messages);
    item.set_is_request(chat.is_invitation || gate_of(step.state, caller, id) == client::REQUEST);
    item.set_is_blocked(gate_of(step.state, caller, id) == client::BLOCKED);
    describe_settings(step, id, *item.mutable_settings());
    id.is_group() ? describe_group_entry(step, id, chat, item)
                  : item.mutable_peer()->set_id(id.other_than(caller.id).value());
    if (const auto nickname = caller.nicknames.find(absl::StrCat(item.peer().id())); nickname != caller.nicknames.end())
      item.set_nickname(nickname->second);
  }
  require(request.order() != api::ListConversationsRequest::ID ||
              std::ranges::is_sorted(step.actual(expected).items(), {}, &api::Conversation::id),
          "the list is not ordered by ID");
}

// Only the differences between the counters have a meaning.
void frames::sync(Step& step, const client::ClientFrame&, client::ServerFrame& expected) {
  step.accept();
  client::SyncPage& actual = *step.actual(expected).mutable_sync();
  expected.mutable_sync()->set_next_below(actual.next_below());
  for (const auto& [id, chat] : step.caller().chats) {
    const auto found = std::ranges::find(actual.entries(), id.str(), &client::IndexEntry::conversation);
    require(found != actual.entries().end() || actual.next_below() != 0, "the index lacks a conversation");
    if (found == actual.entries().end()) continue;
    client::IndexEntry& entry = *expected.mutable_sync()->add_entries() = *found;
    const Model::Unread unread = step.state.model.unread(id, step.caller_id());
    entry.set_head(chat.head.value());
    entry.set_read(step.state.model.marks(id, step.caller_id()).read.value());
    entry.set_messages(std::min(entry.messages(), entry.messages_read()) + unread.messages);
    entry.set_mentions(entry.mentions_read() + unread.mentions);
    entry.set_gate(gate_of(step.state, step.caller(), id));
    entry.set_is_invitation(chat.is_invitation);
  }
}

void http::get_chat(Step& step, const api::ConversationRequest& request, api::ChatSettings& expected) {
  const ConversationId id = step.conversation(request.conversation());
  listed_chat(step, id);
  step.accept();
  describe_settings(step, id, expected);
}

void http::edit_chat(Step& step, const api::EditChatRequest& request, api::ChatSettings& expected) {
  step.refuse_if(request.has_mute_for_s() && request.has_is_muted() && !request.is_muted(), client::INVALID_ARGUMENT);
  const ConversationId id = step.conversation(request.conversation());
  client::ChangeChat change;
  if (request.has_is_muted()) change.set_muted_until_ms(request.is_muted() ? indefinitely_ms : 0);
  if (request.has_mute_for_s())
    change.set_muted_until_ms(step.state.now_ms + std::int64_t{1'000} * request.mute_for_s());
  if (request.has_is_pinned()) change.set_is_pinned(request.is_pinned());
  if (request.has_is_archived()) change.set_is_archived(request.is_archived());
  if (request.has_allows_mentions()) change.set_allows_mentions(request.allows_mentions());
  if (request.has_is_marked_unread()) change.set_is_marked_unread(request.is_marked_unread());
  change_settings(step, id, change);
  describe_settings(step, id, expected);
}

void frames::change_chat(Step& step, const client::ClientFrame& frame, client::ServerFrame& expected) {
  const ConversationId id = conversation_in(step, frame.change_chat().conversation());
  change_settings(step, id, frame.change_chat());
  describe_hidden(step, id, expected);
}

void http::star_message(Step& step, const api::MessageRequest& request, api::Empty&) {
  const ConversationId id = step.conversation(request.conversation());
  const Model::Event& event = require_event(step, id, request.seq());
  step.refuse_if(!is_message(event) || event.erased, client::NOT_FOUND);
  step.refuse_if(step.caller().hides(id, request.seq()), client::NOT_FOUND);
  client::ChangeChat change;
  change.add_star(request.seq());
  change_settings(step, id, change);
}

void http::unstar_message(Step& step, const api::MessageRequest& request, api::Empty&) {
  client::ChangeChat change;
  change.add_unstar(request.seq());
  change_settings(step, step.conversation(request.conversation()), change);
}

void frames::hide(Step& step, const client::ClientFrame& frame, client::ServerFrame& expected) {
  const client::HideEvents& range = frame.hide();
  const ConversationId id = conversation_in(step, range.conversation());
  step.refuse_if(range.first_seq() > range.last_seq(), client::INVALID_ARGUMENT);
  step.refuse_if(!id.may_have_member(step.caller_id()), client::PERMISSION_DENIED);
  Chat& chat = listed_chat(step, id);
  // The index may know of an event that was withheld from the user.
  step.assume(id.is_group() || Seq(range.last_seq()) <= chat.head || Seq(range.last_seq()) > step.state.model.head(id));
  step.refuse_if(Seq(range.last_seq()) > std::max(chat.head, step.state.model.marks(id, step.caller_id()).read),
                 client::NOT_FOUND);
  step.accept();
  hide_events(chat, range.first_seq(), range.last_seq());
  describe_hidden(step, id, expected);
}

void frames::ask_hidden(Step& step, const client::ClientFrame& frame, client::ServerFrame& expected) {
  const ConversationId id = conversation_in(step, frame.ask_hidden().conversation());
  step.accept();
  describe_hidden(step, id, expected);
}

void http::clear_chat(Step& step, const api::ConversationRequest& request, api::Empty&) {
  clear_messages(step, request.conversation(), false);
}

void http::delete_chat(Step& step, const api::ConversationRequest& request, api::Empty&) {
  clear_messages(step, request.conversation(), true);
}

void http::mark_read(Step& step, const api::MessageRequest& request, api::Empty&) {
  const ConversationId id = step.conversation(request.conversation());
  require_reader(step, id);
  step.accept();
  read_up_to(step, id, Seq(request.seq()));
}

void http::accept_chat(Step& step, const api::ConversationRequest& request, api::BlockState& expected) {
  set_stance_over_http(step, request.conversation(), client::OPEN, expected);
}

void http::block_user(Step& step, const api::ConversationRequest& request, api::BlockState& expected) {
  set_stance_over_http(step, request.conversation(), client::BLOCKED, expected);
}

void http::unblock_user(Step& step, const api::ConversationRequest& request, api::BlockState& expected) {
  set_stance_over_http(step, request.conversation(), client::REQUEST, expected);
}

void frames::set_gate(Step& step, const client::ClientFrame& frame, client::ServerFrame& expected) {
  const UserId other(frame.set_gate().user());
  step.stop_if_hidden(other);
  set_stance(step, other, frame.set_gate().gate());
  expected.mutable_gate_set()->set_user(other.value());
  expected.mutable_gate_set()->set_gate(
      gate_of(step.state, step.caller(), ConversationId::direct(step.caller_id(), other)));
  expected.mutable_gate_set()->set_in_force(true);
}

}  // namespace chasqui::sim::spec
