#include "core/node/messaging/account_checks.h"

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/digest.h"
#include "core/base/levels.h"
#include "core/shard/group.h"
#include "core/shard/group_grants.h"

namespace chasqui {
namespace {

// Returns 0 if there is no such link or invitation, or if its issuer is unknown.
UserId issuer_of_entry(const state::Group& group, UserId user, const client::JoinByLink& join) {
  if (join.secret().empty()) {
    const state::GroupInvitation* invitation = shard::find_invitation(group, user);
    return invitation == nullptr ? UserId() : UserId(invitation->by());
  }
  const Digest hash = blake2b_256(join.secret());
  for (const state::Link& link : group.links()) {
    if (equal_in_constant_time(link.secret_hash(), view(hash))) return UserId(link.by());
  }
  return {};
}

}  // namespace

std::vector<UserId> accounts_to_check(shard::Machine& machine, const log::Send& send) {
  if (send.change().empty() || machine.level() < levels::organizations) return {};
  const auto conversation = ConversationId::parse(send.conversation());
  const state::Group* group = conversation ? machine.group(*conversation) : nullptr;
  client::GroupChange change;
  if (group == nullptr || !change.ParseFromString(send.change())) return {};
  const UserId sender(send.sender());
  std::vector<UserId> users;
  if (change.has_join() && shard::find_member(*group, sender) == nullptr) {
    if (const UserId issuer = issuer_of_entry(*group, sender, change.join())) users.push_back(issuer);
  } else if (shard::owner_of(*group) == sender) {
    if (change.has_leave()) users = shard::member_users(*group);
    const UserId named(change.set_role().user());
    if (change.set_role().role() == client::OWNER && shard::find_member(*group, named) != nullptr)
      users.push_back(named);
    std::erase(users, sender);
  }
  return users;
}

std::string note_checked_accounts(const std::map<UserId, peer::GateAnswer>& answers, log::Send& send) {
  client::GroupChange change;
  const bool is_change = change.ParseFromString(send.change());
  CHASQUI_ASSERT(is_change && !answers.empty(), "accounts are checked only for a change that names some");
  if (change.has_leave()) {
    for (const auto& [user, answer] : answers) {
      if (!answer.may_inherit()) send.add_passed_over(user.value());
    }
    return {};
  }
  CHASQUI_ASSERT(answers.size() == 1, "a join has one issuer, and a group has one owner");
  if (!answers.begin()->second.is_inactive()) return {};
  if (!change.has_join()) return "a suspended or deleted user cannot own a group: choose another member";
  send.set_refused(client::PERMISSION_DENIED);
  return {};
}

std::string fault_of_addition(const std::map<UserId, peer::GateAnswer>& answers) {
  for (const auto& [user, answer] : answers) {
    if (answer.status() == log::ACCOUNT_DELETED)
      return absl::StrCat("the account of user ", user.value(), " is deleted: repeat the change without that user");
  }
  return {};
}

}  // namespace chasqui
