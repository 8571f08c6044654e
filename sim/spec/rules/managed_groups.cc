// The rules for what administrators do to groups.
#include <algorithm>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_join.h"
#include "core/api/letter_case.h"
#include "sim/spec/membership.h"
#include "sim/spec/reading.h"
#include "sim/spec/rules/rules.h"

namespace chasqui::sim::spec {
namespace {

void describe_managed(const State& state, const ConversationId& id, api::ManagedGroup& out) {
  const GroupModel& group = *state.model.group(id);
  const Conversation& conversation = state.conversations.at(id);
  describe_group_basics(state, id, out);
  out.mutable_owner()->set_id(group.owner().value());
  out.set_needs_owner(!state.accounts.at(group.owner()).is_active());
  out.set_member_count(static_cast<std::uint32_t>(group.size()));
  out.set_shows_history(group.permissions().history_to_newcomers());
  out.set_is_default(conversation.is_default);
  if (conversation.scim.bot) out.mutable_scim_client()->set_id(conversation.scim.bot.value());
  if (!conversation.claim_value.empty()) out.set_claim_value(conversation.claim_value);
}

Conversation& edit_rule(Step& step, const std::string& name, const char* action, const std::string& detail) {
  const ConversationId id = existing_group(step, name);
  step.accept();
  step.audit(action, id.hex(), detail);
  return step.state.conversations[id];
}

}  // namespace

void http::list_managed_groups(Step& step, const api::ListGroupsRequest& request, api::ManagedGroupPage& expected) {
  const UserId member = request.has_user() ? step.user_or_deleted(request.user()).id : UserId();
  step.accept();
  for (const auto& [id, conversation] : step.state.conversations) {
    if (!id.is_group() || step.state.model.group(id)->size() == 0 || (member && !is_member(step.state, id, member)))
      continue;
    if (request.automatic() && !conversation.is_default && conversation.claim_value.empty() && !conversation.scim.bot)
      continue;
    if (!absl::StrContains(api::search_key(conversation.title), api::search_key(trimmed(request.q())))) continue;
    api::ManagedGroup& item = *expected.add_items();
    describe_managed(step.state, id, item);
    item.clear_members();
  }
}

void http::get_managed_group(Step& step, const api::ManagedGroupRequest& request, api::ManagedGroup& expected) {
  const ConversationId id = existing_group(step, request.conversation());
  step.accept();
  describe_managed(step.state, id, expected);
}

void http::add_managed_members(Step& step, const api::AddMembersRequest& request, api::Empty&) {
  const ConversationId id = existing_group(step, request.conversation());
  client::GroupChange change;
  std::vector<std::string> handles;
  for (const std::string& name : request.users()) {
    const Account& user = step.user(name);
    step.refuse_if(step.state.model.group(id)->banned().contains(user.id), client::FAILED_PRECONDITION);
    if (is_member(step.state, id, user.id) || std::ranges::count(handles, user.handle()) > 0) continue;
    change.mutable_add()->add_users(user.id.value());
    handles.push_back(user.handle());
  }
  step.accept();
  if (change.has_add()) {
    change_as_server(step.state, id, change);
    step.audit("group.add", id.hex(), absl::StrJoin(handles, ", "));
  }
  if (const Account* heir = replace_suspended_owner(step.state, id))
    step.audit("group.owner", id.hex(), heir->handle() + any_text);
}

void http::remove_managed_member(Step& step, const api::ManagedMemberRequest& request, api::Empty&) {
  const Account& user = step.user_or_deleted(request.user());
  const ConversationId id = existing_group(step, request.conversation());
  const GroupModel& group = *step.state.model.group(id);
  step.refuse_if(!group.is_member(user.id) && !group.grants().is_invited(user.id), client::NOT_FOUND);
  step.refuse_if(group.owner() == user.id, client::FAILED_PRECONDITION);
  step.accept();
  change_as_server(step.state, id, removal_of(user.id));
  step.audit("group.remove", id.hex(), user.is_deleted ? any_text : user.handle());
}

void http::set_group_owner(Step& step, const api::ManagedMemberRequest& request, api::Empty&) {
  const Account& user = step.user(request.user());
  const ConversationId id = existing_group(step, request.conversation());
  step.refuse_if(!user.is_active() || !user.is_person(), client::FAILED_PRECONDITION);
  step.refuse_if(!is_member(step.state, id, user.id), client::NOT_FOUND);
  step.accept();
  if (step.state.model.group(id)->owner() == user.id) return;
  change_as_server(step.state, id, handover_to(user.id));
  step.audit("group.owner", id.hex(), user.handle());
}

void http::set_default_group(Step& step, const api::ManagedGroupRequest& request, api::Empty&) {
  edit_rule(step, request.conversation(), "group.default", "on").is_default = true;
}

void http::unset_default_group(Step& step, const api::ManagedGroupRequest& request, api::Empty&) {
  edit_rule(step, request.conversation(), "group.default", "off").is_default = false;
}

void http::set_group_claim(Step& step, const api::GroupClaimRequest& request, api::Empty&) {
  const std::string value = trimmed(request.value());
  require_sso(step);
  step.refuse_if(!step.state.policy.sso_has_groups_claim, client::FAILED_PRECONDITION);
  step.refuse_if(value.empty() || value.size() > 255, client::INVALID_ARGUMENT);
  edit_rule(step, request.conversation(), "group.claim", "follows " + value).claim_value = value;
}

void http::unset_group_claim(Step& step, const api::ManagedGroupRequest& request, api::Empty&) {
  edit_rule(step, request.conversation(), "group.claim", "off").claim_value.clear();
}

}  // namespace chasqui::sim::spec
