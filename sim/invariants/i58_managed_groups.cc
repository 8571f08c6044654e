#include "sim/invariants/i58_managed_groups.h"

#include <algorithm>

#include "core/base/levels.h"
#include "proto/records.pb.h"

namespace chasqui::sim {

void ManagedGroups::requested(const ApiExchange& exchange) {
  if (exchange.operation != Operation::unset_default_group) return;
  const ConversationId group = ConversationId::from_hex(exchange.target).value_or(ConversationId());
  ever_unset_.insert(group);
  defaults_.erase(group);
  std::erase_if(joins_, [&](const auto& join) { return join.first == group; });
}

void ManagedGroups::responded(const ApiExchange& exchange) {
  if (exchange.operation != Operation::set_default_group || !exchange.ok()) return;
  const ConversationId group = ConversationId::from_hex(exchange.target).value_or(ConversationId());
  if (!ever_unset_.contains(group)) defaults_.insert(group);
}

void ManagedGroups::committed(const LoggedCommand& command, const EntryCommitted& entry) {
  if (const auto* account = std::get_if<LoggedAccount>(&command)) note_account(account->user);
  if (const auto* send = std::get_if<LoggedSend>(&command); send != nullptr && send->change) check_change(*send);
  const log::AccountChange& change = change_in(command);
  const UserId user(change.user());
  if (change.has_create()) note_account(user);
  if (!change.has_set_suspended()) return;
  if (!change.set_suspended()) {
    std::erase_if(handovers_, [&](const auto& handover) { return handover.second.owner == user; });
    return;
  }
  // The level is that of the next entry, so the entry that raises it is left out.
  const auto raises_level = [](const LoggedCommand& one) { return std::holds_alternative<LoggedLevel>(one); };
  const bool is_reviewed = model_.level(entry.entry.shard) >= levels::organizations &&
                           std::ranges::none_of(entry.entry.commands, raises_level);
  if (ever_suspended_.insert(user).second && is_reviewed) note_suspension(user);
}

void ManagedGroups::note_account(UserId user) {
  if (accounts_.find(user) == nullptr || !known_.insert(user).second || is_bot_or_embedded(user)) return;
  for (const ConversationId& group : defaults_) joins_.emplace(group, user);
}

void ManagedGroups::note_suspension(UserId user) {
  for (const auto& [id, conversation] : model_.conversations()) {
    const GroupModel* group = model_.group(id);
    if (group == nullptr || group->owner() != user) continue;
    const UserId person = active_person(*group, model_.head(id), user);
    if (group->is_member(person)) handovers_[id] = {user, person};
  }
}

void ManagedGroups::check_change(const LoggedSend& send) {
  const GroupModel* group = model_.group(send.conversation);
  if (group == nullptr) return;
  const auto handover = handovers_.find(send.conversation);
  if (handover != handovers_.end() && !is_due(handover->first, handover->second)) handovers_.erase(handover);
  records::Record record;
  if (send.key && record.ParseFromString(send.key->audit_entry()) && record.audit().actor() == server_handle) {
    for (const std::uint64_t user : send.change->add().users())
      require(!is_bot_or_embedded(UserId(user)), send.conversation.hex(), "has a bot that joined automatically");
  }
  const GroupModel::Succession& last = group->last_succession();
  if (!send.change->has_leave() || last.leaver != send.sender) return;
  require(!is_bot_or_embedded(last.heir) || !active_person(*group, last.seq, last.leaver),
          event_name(send.conversation, last.seq), "passes the group to a bot although a person remains");
}

UserId ManagedGroups::active_person(const GroupModel& group, Seq seq, UserId owner) const {
  for (const UserId user : group.who_is_told(seq)) {
    const bool is_person = accounts_.find(user) != nullptr && !is_bot_or_embedded(user);
    if (user != owner && is_person && !ever_suspended_.contains(user)) return user;
  }
  return {};
}

bool ManagedGroups::is_bot_or_embedded(UserId user) const {
  const AccountsModel::Account* account = accounts_.find(user);
  return account != nullptr && (account->security.is_bot() || account->security.application() != 0);
}

bool ManagedGroups::is_due(const ConversationId& id, const Handover& handover) const {
  const GroupModel& group = *model_.group(id);
  const AccountsModel::Account* owner = accounts_.find(handover.owner);
  return owner != nullptr && owner->security.is_suspended() && group.owner() == handover.owner &&
         group.is_member(handover.person) && accounts_.find(handover.person) != nullptr &&
         !ever_suspended_.contains(handover.person);
}

std::string ManagedGroups::outstanding() const {
  for (const auto& [id, handover] : handovers_) {
    if (is_due(id, handover))
      return absl::StrCat("the suspended user ", handover.owner.value(), " still owns ", id.hex());
  }
  for (const auto& [id, user] : joins_) {
    const GroupModel* group = model_.group(id);
    if (group != nullptr && group->size() > 0 && !group->knew(user) && accounts_.find(user) != nullptr)
      return absl::StrCat("user ", user.value(), " never joined the default group ", id.hex());
  }
  return {};
}

}  // namespace chasqui::sim
