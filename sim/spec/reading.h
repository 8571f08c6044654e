// What a user sees of a conversation.
#pragma once

#include <vector>

#include "sim/spec/step.h"

namespace chasqui::sim::spec {

// These stop unless the caller is or was a member, and unless the caller is a member now.
void require_reader(Step& step, const ConversationId& id);
const GroupModel& require_member(Step& step, const ConversationId& id);

[[nodiscard]] bool is_member(const State& state, const ConversationId& id, UserId user);
[[nodiscard]] bool is_visible(const State& state, const ConversationId& id, Seq seq, UserId reader);
[[nodiscard]] bool is_message(const Model::Event& event);
// Stops unless the caller can see the event.
const Model::Event& require_event(Step& step, const ConversationId& id, std::uint64_t seq);
[[nodiscard]] Seq last_visible(const State& state, const ConversationId& id, UserId reader);

// Empty once the event is erased.
[[nodiscard]] const client::Payload& payload_of(const State& state, const ConversationId& id, Seq seq);
[[nodiscard]] const client::Payload& edited_payload(const State& state, const ConversationId& id, Seq seq,
                                                    UserId reader);
[[nodiscard]] client::Event protocol_event(const State& state, const ConversationId& id, Seq seq, UserId reader);
[[nodiscard]] api::Event http_event(const State& state, const ConversationId& id, Seq seq, UserId reader,
                                    bool shows_edit = true);
void describe_permissions(const client::GroupPermissions& permissions, api::GroupPermissions& out);

[[nodiscard]] std::vector<std::uint64_t> visible_pins(const State& state, const ConversationId& id, UserId reader);
[[nodiscard]] client::Gate gate_of(const State& state, const Account& user, const ConversationId& id);
// The sender of the last invitation that was announced to the user.
[[nodiscard]] UserId inviter_of(const State& state, const Account& user, const ConversationId& id);
// The watermarks of `member`, as far as the reader may know them.
[[nodiscard]] Model::Marks visible_marks(const State& state, const ConversationId& id, UserId member,
                                         const Account& reader);

// The fields that api.Group and api.ManagedGroup share.
template <class Group>
void describe_group_basics(const State& state, const ConversationId& id, Group& out) {
  const GroupModel& group = *state.model.group(id);
  out.set_id(id.str());
  out.set_title(state.conversations.at(id).title);
  out.set_description(state.conversations.at(id).description);
  out.set_created_ms(state.model.event(id, Seq(1))->time.ms);
  for (const UserId user : group.who_knew()) {
    if (!group.is_member(user)) continue;
    api::Member& member = *out.add_members();
    member.mutable_user()->set_id(user.value());
    member.set_role(user == group.owner() ? api::OWNER : group.is_admin(user) ? api::ADMIN : api::MEMBER);
  }
}

}  // namespace chasqui::sim::spec
