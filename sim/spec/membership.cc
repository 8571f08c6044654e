#include "sim/spec/membership.h"

#include <deque>
#include <map>

#include "absl/strings/str_join.h"
#include "sim/spec/sending.h"

namespace chasqui::sim::spec {
namespace {

void audit_job(State& state, const char* action, const ConversationId& id, const std::string& member = {}) {
  Step(state, nullptr, nullptr).audit(action, id.hex(), member + any_text);
  state.audit.back().set_actor(server_handle);
  state.audit.back().clear_network();
}

Seq change_as(State& state, UserId sender, const ConversationId& id, const client::GroupChange& change) {
  Draft draft{id, sender, {}};
  *draft.payload.mutable_change() = change;
  return append_event(state, draft);
}

// Only an active person inherits a group from the server.
const Account* heir_of(const State& state, const GroupModel& group) {
  std::set<UserId> unfit{UserId()};
  for (const auto& [id, user] : state.accounts) {
    if (!user.is_active() || !user.is_person()) unfit.insert(id);
  }
  const UserId heir = group.heir_of(group.owner(), unfit);
  return unfit.contains(heir) ? nullptr : &state.accounts.at(heir);
}

void add_heir(State& state, const Account& heir, const ConversationId& id) {
  const GroupModel& group = *state.model.group(id);
  if (heir.is_deleted || group.is_member(heir.id)) return;
  if (group.banned().contains(heir.id)) return audit_job(state, "group.add_failed", id, heir.handle());
  client::GroupChange addition;
  addition.mutable_add()->add_users(heir.id.value());
  if (change_as(state, server_user, id, addition)) audit_job(state, "group.add", id, heir.handle());
}

bool leave_automatically(State& state, const Account& user, const ConversationId& id, UserId last_heir = {}) {
  const GroupModel& group = *state.model.group(id);
  if (!group.is_member(user.id)) return true;
  if (group.owner() == user.id) {
    const Account* heir = heir_of(state, group);
    if (heir == nullptr && last_heir) add_heir(state, state.accounts.at(last_heir), id);
    if (heir == nullptr && group.is_member(last_heir)) heir = &state.accounts.at(last_heir);
    audit_job(state, heir == nullptr ? "group.remove_failed" : "group.owner", id,
              (heir == nullptr ? user : *heir).handle());
    if (heir == nullptr) return false;
    change_as_server(state, id, handover_to(heir->id));
  }
  change_as_server(state, id, removal_of(user.id));
  audit_job(state, "group.remove", id, user.handle());
  return true;
}

// Links come first, and each kind is in the order of creation.
std::deque<client::GroupChange> endings_of_grants(const GroupGrantsModel& grants, UserId issuer) {
  std::map<std::int64_t, std::string> links;
  for (const auto& [hash, link] : grants.links()) {
    if (link.issuer.user == issuer) links[link.issuer.time.ms] = hash;
  }
  std::deque<client::GroupChange> endings;
  for (const auto& [time_ms, hash] : links) endings.emplace_back().mutable_revoke_link()->set_secret_hash(hash);
  for (const UserId invited : grants.invited()) {
    if (grants.sender_of(invited) == issuer) endings.push_back(removal_of(invited));
  }
  return endings;
}

}  // namespace

void change_as_server(State& state, const ConversationId& id, const client::GroupChange& change) {
  change_as(state, server_user, id, change);
}

client::GroupChange removal_of(UserId user) {
  client::GroupChange change;
  change.mutable_remove()->set_user(user.value());
  return change;
}

client::GroupChange handover_to(UserId user) {
  client::GroupChange change;
  change.mutable_set_role()->set_user(user.value());
  change.mutable_set_role()->set_role(client::OWNER);
  return change;
}

ConversationId existing_group(Step& step, const std::string& name) {
  const ConversationId id = step.group(name);
  const GroupModel* group = step.state.model.group(id);
  step.stop_if(group == nullptr || group->size() == 0, client::NOT_FOUND);
  return id;
}

const Account* replace_suspended_owner(State& state, const ConversationId& id) {
  const GroupModel& group = *state.model.group(id);
  const Account* heir = state.accounts.at(group.owner()).is_active() ? nullptr : heir_of(state, group);
  if (heir != nullptr) change_as_server(state, id, handover_to(heir->id));
  return heir;
}

bool join_automatically(State& state, const Account& user, const ConversationId& id) {
  const GroupModel& group = *state.model.group(id);
  if (group.size() == 0) return false;
  if (!group.is_member(user.id)) {
    client::GroupChange change;
    change.mutable_add()->add_users(user.id.value());
    audit_job(state, change_as(state, server_user, id, change) ? "group.add" : "group.add_failed", id, user.handle());
  }
  if (const Account* heir = group.is_member(user.id) ? replace_suspended_owner(state, id) : nullptr)
    audit_job(state, "group.owner", id, heir->handle());
  return group.is_member(user.id);
}

void join_default_groups(State& state, const Account& user) {
  for (const auto& [id, conversation] : state.conversations) {
    if (conversation.is_default) join_automatically(state, user, id);
  }
}

void follow_claim(State& state, Account& user, const std::string& value) {
  for (const auto& [id, conversation] : state.conversations) {
    const bool is_claimed = conversation.claim_value == value;
    if (is_claimed == user.claimed_groups.contains(id)) continue;
    if (is_claimed && join_automatically(state, user, id)) user.claimed_groups.insert(id);
    if (!is_claimed && (conversation.claim_value.empty() || leave_automatically(state, user, id)))
      user.claimed_groups.erase(id);
  }
}

void follow_scim_members(State& state, const ConversationId& id, const std::set<UserId>& wanted) {
  ScimGroup& scim = state.conversations[id].scim;
  const GroupModel& group = *state.model.group(id);
  client::GroupChange addition;
  std::vector<std::string> added;
  bool has_joined = false;
  const Account* owner = nullptr;
  for (const auto& [user, account] : state.accounts) {
    const bool was_listed = std::ranges::count(scim.shown.members(), user.value()) > 0;
    if ((scim.unsettled.erase(user) == 0 && was_listed == wanted.contains(user)) || account.is_deleted) continue;
    if (!wanted.contains(user)) {
      if (group.owner() == user) owner = &account;
      if (group.owner() != user) leave_automatically(state, account, id);
    } else if (group.size() > 0 && group.banned().contains(user)) {
      audit_job(state, "group.add_failed", id, account.handle());
      scim.unsettled.insert(user);
    } else if (group.size() > 0) {
      has_joined = true;
      if (group.is_member(user)) continue;
      addition.mutable_add()->add_users(user.value());
      added.push_back(account.handle());
    }
  }
  if (addition.has_add() && change_as(state, server_user, id, addition))
    audit_job(state, "group.add", id, absl::StrJoin(added, ", "));
  if (const Account* heir = has_joined ? replace_suspended_owner(state, id) : nullptr)
    audit_job(state, "group.owner", id, heir->handle());
  if (owner != nullptr && !leave_automatically(state, *owner, id, scim.bot)) scim.unsettled.insert(owner->id);
  scim.shown.clear_members();
  for (const UserId user : wanted) scim.shown.add_members(user.value());
  scim.shown.set_modified_ms(state.now_ms);
}

void drop_from_scim_groups(Step& step, const Account& user) {
  for (const auto& [id, conversation] : step.state.conversations) {
    std::set<UserId> members = conversation.scim.members();
    if (conversation.scim.bot != user.scim.bot || members.erase(user.id) == 0) continue;
    step.audit("scim.group_update", id.hex(), conversation.scim.shown.display_name());
    follow_scim_members(step.state, id, members);
  }
}

void review_groups(State& state, const Account& user) {
  for (const auto& [id, chat] : user.chats) {
    if (!id.is_group()) continue;
    const GroupModel& group = *state.model.group(id);
    std::deque<client::GroupChange> endings = endings_of_grants(group.grants(), user.id);
    const auto must_leave = [&] { return user.is_deleted && group.is_member(user.id); };
    while (must_leave() || !endings.empty()) {
      if (must_leave() && (endings.empty() || state.sender_in_log(id, state.model.head(id).next()) == user.id)) {
        const Account* heir = group.owner() == user.id ? heir_of(state, group) : nullptr;
        client::GroupChange change;
        change.mutable_leave();
        change_as(state, user.id, id,
                  heir != nullptr && heir->id != group.heir_of(user.id, {}) ? handover_to(heir->id) : change);
        continue;
      }
      if (change_as(state, server_user, id, endings.front())) audit_job(state, "group.revoke", id);
      endings.pop_front();
    }
    if (const Account* heir = group.is_member(user.id) ? replace_suspended_owner(state, id) : nullptr)
      audit_job(state, "group.owner", id, heir->handle());
  }
}

}  // namespace chasqui::sim::spec
