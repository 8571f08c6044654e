// Decides whether a send is refused, without applying it.
#include "sim/model/model.h"

namespace chasqui::sim {

std::uint32_t Model::refused_by_group(const GroupModel& group, const LoggedEntry& entry, const LoggedSend& send) const {
  const client::GroupChange* change = send.change ? &*send.change : nullptr;
  const Conversation none;
  const Conversation* known = conversation(send.conversation);
  std::uint32_t refusal = send.refused;
  // Only its creator changes a group's data, which otherwise takes the same rights as the title.
  client::GroupChange titled;
  if (change != nullptr && change->has_edit() && send.key && send.key->has_group_data() && level_ >= 18) {
    if (refusal == 0 && !send.conversation.is_group_of(send.sender)) refusal = client::PERMISSION_DENIED;
    (titled = *change).mutable_edit()->set_title("any");
    change = &titled;
  }
  if (refusal == 0 && change != nullptr) {
    refusal = send.sender == server_user ? group.refuses_server(*change, UserId(send.key->departed()))
                                         : group.refuses(level_, send.sender, entry.time, *change);
  }
  if (refusal == 0 && change != nullptr && change->edit().has_picture() && lacks_blob(send)) {
    refusal = client::FAILED_PRECONDITION;
  }
  if (refusal == 0 && change == nullptr) {
    const bool by_moderator = send.key && send.key->by_moderator();
    if (!by_moderator) refusal = group.refuses_message(send.sender, entry.time, send);
    const bool is_admin = !by_moderator && group.is_admin(send.sender) && !(send.is_confined && level_ >= 18);
    if (refusal == 0) refusal = refused(known == nullptr ? none : *known, entry, send, is_admin);
    if (refusal == 0 && lacks_blob(send)) refusal = client::FAILED_PRECONDITION;
  }
  return refusal;
}

client::Code Model::refusal_of(const LoggedSend& send, LogTime now) const {
  const ConversationId& id = send.conversation;
  const LoggedEntry entry{{}, {}, now, {}};
  if (!id.is_group()) {
    const Conversation none;
    if (!id.has_direct_member(send.sender)) return client::PERMISSION_DENIED;
    return static_cast<client::Code>(
        refused(conversation(id) == nullptr ? none : *conversation(id), entry, send, false));
  }
  const GroupModel uncreated;
  const GroupModel& known = group(id) == nullptr ? uncreated : *group(id);
  if (send.sender != server_user && !known.may_know(id, send.sender, false, now, send.change ? &*send.change : nullptr))
    return client::PERMISSION_DENIED;
  return static_cast<client::Code>(refused_by_group(known, entry, send));
}

}  // namespace chasqui::sim
