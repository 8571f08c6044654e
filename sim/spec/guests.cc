#include "sim/spec/guests.h"

#include <algorithm>
#include <vector>

#include "absl/strings/match.h"
#include "sim/spec/accounts.h"
#include "sim/spec/reading.h"

namespace chasqui::sim::spec {
namespace {

UserId application_of(const State& state, UserId user) {
  return state.accounts.contains(user) ? UserId(state.accounts.at(user).shown.application().id()) : UserId();
}

template <class Type>
void collect_messages(Message& message, std::vector<Type*>& found) {
  if (message.GetDescriptor() == Type::descriptor()) return found.push_back(static_cast<Type*>(&message));
  const auto& reflection = *message.GetReflection();
  std::vector<const Field*> fields;
  reflection.ListFields(message, &fields);
  for (const Field* field : fields) {
    if (field->message_type() == nullptr) continue;
    if (!field->is_repeated()) collect_messages(*reflection.MutableMessage(&message, field), found);
    for (int i = 0; field->is_repeated() && i < reflection.FieldSize(message, field); ++i)
      collect_messages(*reflection.MutableRepeatedMessage(&message, field, i), found);
  }
}

}  // namespace

bool is_confined(const State& state, UserId user) {
  const UserId application = application_of(state, user);
  return application && state.accounts.at(application).shown.is_confined();
}

bool manages_group(const State& state, UserId user, const ConversationId& id) {
  return state.model.group(id)->is_admin(user) && !is_confined(state, user);
}

bool may_request(const State& state, UserId user, const std::string& operation) {
  constexpr char listed[] =
      " send_message send_poll list_conversations get_conversation list_messages search_messages get_message "
      "edit_message "
      "delete_message set_reaction delete_reaction count_reactions set_vote delete_vote count_votes get_receipts "
      "accept_chat block_user unblock_user mark_read get_chat edit_chat clear_chat delete_chat star_message "
      "unstar_message get_group join_group preview_group decline_invitation remove_member get_me get_profile log_out "
      "create_report get_push set_push delete_push test_push get_do_not_disturb set_do_not_disturb end_do_not_disturb "
      "set_quiet_hours delete_quiet_hours ws.send ws.ack ws.ping ws.watch ws.sync ws.history ws.look_up "
      "ws.describe_group ws.preview_group ws.decline_invitation ws.marks ws.receipts_of ws.renew_device ws.log_out "
      "ws.hide ws.ask_hidden ws.set_privacy ws.set_gate ws.ask_devices ws.end_device ws.change_chat ws.get_settings "
      "ws.attention ws.search ";
  return !is_confined(state, user) || absl::StrContains(listed, " " + operation + " ");
}

bool may_write_in(const State& state, UserId user, const ConversationId& id) {
  if (!is_confined(state, user)) return true;
  if (id.is_group()) return !id.is_group_of(user);
  if (!id.has_direct_member(user) || id.is_with_oneself()) return false;
  const UserId other = id.other_than(user);
  return other == application_of(state, user) ||
         (has_written(state, other, user) && !state.model.conversation(id)->gates.at(other).trusts);
}

bool may_watch(const State& state, UserId user, UserId other) {
  if (!is_confined(state, user) || other == user || other == application_of(state, user)) return true;
  return std::ranges::any_of(state.accounts.at(user).chats, [&](const auto& chat) {
    return is_member(state, chat.first, user) && is_member(state, chat.first, other) &&
           may_write_in(state, user, chat.first);
  });
}

bool may_know_of(const State& state, UserId user, UserId other) {
  if (may_watch(state, user, other) || state.model.head(ConversationId::direct(user, other))) return true;
  for (const auto& [id, chat] : state.accounts.at(user).chats) {
    const GroupModel* group = state.model.group(id);
    if (group == nullptr) continue;
    if (group->grants().is_invited(user) && group->grants().sender_of(user) == other) return true;
    for (Seq seq(1); seq <= state.model.head(id); seq = seq.next()) {
      if (group->sees(user, seq) && group->was_member(other, seq)) return true;
    }
  }
  return false;
}

bool may_send(const State& state, UserId user, const ConversationId& id, const client::Payload& payload) {
  const client::About::Kind kind = payload.about().kind();
  if (!is_confined(state, user) || payload.change().has_leave()) return true;
  if (kind == client::About::DELETION && (id.is_group() || id.is_with_oneself() || state.model.head(id))) return true;
  if (payload.has_change() && (!payload.change().has_join() || !payload.change().join().secret().empty())) return false;
  if (payload.has_timer() || kind == client::About::PIN || kind == client::About::UNPIN) return false;
  return (!payload.has_call() || kind == client::About::CALL_END) && may_write_in(state, user, id);
}

void conceal_mentions(const State& state, UserId reader, Message& response) {
  if (!is_confined(state, reader)) return;
  std::vector<api::Event*> events;
  collect_messages(response, events);
  const auto conceal = [&](api::User& user) {
    const std::uint64_t id = user.id();
    if (may_know_of(state, reader, UserId(id))) return;
    user.Clear();
    user.set_id(id);
  };
  for (api::Event* event : events) {
    std::ranges::for_each(*event->mutable_users(), conceal);
    if (event->has_invited()) std::ranges::for_each(*event->mutable_invited()->mutable_array(), conceal);
  }
}

}  // namespace chasqui::sim::spec
