// The model of state.DirectMember.leaver_flag and state.Member.is_passive.
#include "sim/model/model.h"

namespace chasqui::sim {

void Model::apply(const LoggedEntry& entry, const LoggedLeaver& leaver) {
  if (level_ < 12 || !leaver.conversation.has_direct_member(leaver.user) || leaver.conversation.is_with_oneself())
    return;
  conversation_at(leaver.conversation).gates[leaver.user].leaver_flag = entry.index.value();
}

// An answer that the recipient is active clears only the flag that had caused the question.
void Model::learn_status(const LoggedEntry& entry, const LoggedSend& send) {
  const UserId recipient = send.conversation.other_than(send.sender);
  const std::uint64_t flag = leaver_flag(send.conversation, recipient);
  const bool is_active = send.recipient_status == log::ACCOUNT_ACTIVE;
  if (!is_active && flag == 0) apply(entry, LoggedLeaver{send.conversation, recipient});
  if (is_active && flag != 0 && flag == send.leaver_flag)
    conversation_at(send.conversation).gates[recipient].leaver_flag = 0;
}

std::uint64_t Model::leaver_flag(const ConversationId& id, UserId user) const {
  const Conversation* known = conversation(id);
  return known != nullptr && known->gates.contains(user) ? known->gates.at(user).leaver_flag : 0;
}

void Model::apply(const LoggedEntry& /*entry*/, const LoggedPassive& flags) {
  const ConversationId id = ConversationId::parse(flags.command.conversation()).value_or(ConversationId());
  if (level_ < 18 || group(id) == nullptr) return;
  for (const std::uint64_t user : flags.command.active()) passive_.erase({id, UserId(user)});
  for (const std::uint64_t user : flags.command.passive()) {
    if (group(id)->is_member(UserId(user))) passive_[{id, UserId(user)}] = group(id)->joined(UserId(user));
  }
}

// A member who returns has no flag.
bool Model::is_passive(const ConversationId& id, UserId member) const {
  const auto flag = passive_.find({id, member});
  return flag != passive_.end() && flag->second == group(id)->joined(member);
}

}  // namespace chasqui::sim
