// The rules for what members do to a group. The reference model (sim/model/group.h) decides who may make a change.
#include <algorithm>
#include <string>
#include "core/base/levels.h"

#include "absl/strings/str_cat.h"
#include "sim/spec/guests.h"
#include "sim/spec/membership.h"
#include "sim/spec/reading.h"
#include "sim/spec/rules/rules.h"
#include "sim/spec/sending.h"

namespace chasqui::sim::spec {
namespace {

void send_change(Step& step, const std::string& name, const client::GroupChange& change, api::Accepted& expected) {
  client::Payload payload;
  *payload.mutable_change() = change;
  send_over_http(step, step.group(name), payload, expected);
}

void add_named(Step& step, const google::protobuf::RepeatedPtrField<std::string>& names,
               google::protobuf::RepeatedField<std::uint64_t>& users) {
  for (const std::string& name : names) {
    const Account& user = step.user_or_deleted(name);
    step.refuse_if(user.is_deleted, client::NOT_FOUND);
    if (std::ranges::count(users, user.id.value()) == 0) users.Add(user.id.value());
  }
}

void describe_link(const std::string& hash, const GroupGrantsModel::Link& link, api::GroupLink& out) {
  out.set_id(hash);
  out.mutable_by()->set_id(link.issuer.user.value());
  out.set_asks_approval(link.asks_approval);
  out.set_uses(static_cast<std::uint32_t>(link.uses));
  if (link.uses_max != 0) out.set_max_uses(static_cast<std::uint32_t>(link.uses_max));
  if (link.expires_ms != 0) out.set_expires_ms(link.expires_ms);
}

client::GroupPreview preview_of(Step& step, const ConversationId& id, const std::string& secret) {
  const GroupModel* group = step.state.model.group(id);
  step.stop_if(group == nullptr, client::PERMISSION_DENIED);
  const UserId caller = step.caller_id();
  client::GroupChange join;
  join.mutable_join()->set_secret(secret);
  const bool may_join = group->refuses(levels::newest, caller, {step.state.now_ms}, join) == 0;
  const bool is_shown = secret.empty() ? step.caller().chats.contains(id) && step.caller().chats[id].is_invitation
                                       : may_join || group->is_member(caller);
  step.refuse_if(!is_shown, client::PERMISSION_DENIED);
  step.accept();
  client::GroupPreview preview;
  preview.set_title(step.state.conversations[id].title);
  if (secret.empty()) {
    preview.set_invited_by(inviter_of(step.state, step.caller(), id).value());
    return preview;
  }
  preview.set_member_count(static_cast<std::uint32_t>(group->size()));
  preview.set_is_member(group->is_member(caller));
  preview.set_asks_approval(group->must_be_let_in(caller, {step.state.now_ms}, join));
  preview.set_has_requested(std::ranges::count(group->join_requests(), caller) > 0);
  return preview;
}

void decline(Step& step, const ConversationId& id) {
  Account& caller = step.caller();
  step.refuse_if(!caller.chats.contains(id) || caller.chats[id].invited <= caller.chats[id].head, client::NOT_FOUND);
  step.accept();
  if (std::exchange(caller.chats[id].is_invitation, false)) caller.declined.insert(inviter_of(step.state, caller, id));
}

std::optional<ConversationId> external_group(Step& step, const std::string& external_id) {
  for (const auto& [id, conversation] : step.state.conversations) {
    if (conversation.external_id == external_id && id.is_group_of(step.caller_id()) &&
        step.state.model.group(id)->size() > 0)
      return id;
  }
  return std::nullopt;
}

}  // namespace

void http::find_group(Step& step, const api::FindGroupRequest& request, api::Group& expected) {
  const std::optional<ConversationId> id = external_group(step, request.external_id());
  step.stop_if(!id, client::NOT_FOUND);
  api::ConversationRequest by_id;
  by_id.set_conversation(id.value().hex());
  get_group(step, by_id, expected);
}

void http::create_group(Step& step, const api::CreateGroupRequest& request, api::Accepted& expected) {
  if (const auto id = request.has_external_id() ? external_group(step, request.external_id()) : std::nullopt) {
    step.accept();
    expected.set_conversation(id->str());
    expected.set_seq(1);
    expected.set_time_ms(step.state.model.event(*id, Seq(1))->time.ms);
    return expected.set_is_replay(true);
  }
  client::Payload payload;
  client::CreateGroup& create = *payload.mutable_change()->mutable_create();
  create.set_title(request.title());
  create.set_description(request.description());
  add_named(step, request.members(), *create.mutable_members());
  drop_if(*create.mutable_members(), [&](std::uint64_t user) { return UserId(user) == step.caller_id(); });
  check_quotas(step, {ConversationId::group(step.caller_id(), 0), step.caller_id(), payload});
  step.accept();
  const ConversationId id = conversation_in(step, step.actual(expected).conversation());
  send_over_http(step, id, payload, expected);
  step.state.conversations[id].external_id = request.external_id();
  step.state.conversations[id].data = request.data();
}

void http::get_group(Step& step, const api::ConversationRequest& request, api::Group& expected) {
  const ConversationId id = step.group(request.conversation());
  const GroupModel& group = require_member(step, id);
  step.accept();
  describe_group_basics(step.state, id, expected);
  describe_permissions(group.permissions(), *expected.mutable_permissions());
  expected.mutable_permissions()->set_mention_everyone(static_cast<api::Role>(group.everyone_role()));
  const Conversation& conversation = step.state.conversations[id];
  if (!conversation.external_id.empty()) expected.set_external_id(conversation.external_id);
  if (!conversation.data.empty()) expected.set_data(conversation.data);
  if (!manages_group(step.state, step.caller_id(), id)) return;
  for (const auto& [hash, link] : group.grants().links()) describe_link(hash, link, *expected.add_links());
  for (const UserId user : group.join_requests()) expected.add_join_requests()->set_id(user.value());
  for (const UserId user : group.banned()) expected.add_banned()->set_id(user.value());
  for (const UserId user : group.grants().invited()) {
    const GroupGrantsModel::Issuer& issuer = group.grants().issuer_of(user);
    api::GroupInvitation& invitation = *expected.add_invitations();
    invitation.mutable_user()->set_id(user.value());
    invitation.mutable_by()->set_id(issuer.user.value());
    invitation.set_device(static_cast<std::uint32_t>(issuer.device.value()));
    invitation.set_time_ms(issuer.time.ms);
  }
}

// get_group is served from this frame, and its rule checks the other fields.
void frames::describe_group(Step& step, const client::ClientFrame& frame, client::ServerFrame& expected) {
  const ConversationId id = step.group(hex(frame.describe_group().conversation()));
  const GroupModel& group = require_member(step, id);
  step.accept();
  client::GroupDescription& description = *expected.mutable_group() = step.actual(expected).group();
  for (client::GroupMember& member : *description.mutable_members())
    member.set_muted_until_ms(member.muted_until_ms() / 1'000 * 1'000);
  require(group.difference(description).empty(), "the members differ from the model");
  for (const client::GroupMember& member : description.members()) {
    const Account& user = step.state.accounts.at(UserId(member.user()));
    require(member.is_passive() == user.is_passive(), user.handle(), user.is_passive() ? " is not" : " is",
            " flagged as passive");
  }
  description.set_conversation(id.str());
  description.set_head(step.state.model.head(id).value());
  description.set_creator(step.state.model.event(id, Seq(1))->sender.value());
}

void http::edit_group(Step& step, const api::EditGroupRequest& request, api::Accepted& expected) {
  client::GroupChange change;
  client::EditGroup& edit = *change.mutable_edit();
  step.refuse_if(!request.has_title() && !request.has_description() && !request.has_data(), client::INVALID_ARGUMENT);
  if (request.has_description()) edit.set_description(request.description());
  if (request.has_title()) edit.set_title(request.title());
  client::Payload payload;
  *payload.mutable_change() = change;
  const ConversationId id = step.group(request.conversation());
  send_over_http(step, id, payload, expected, request.has_data());
  if (request.has_data()) step.state.conversations[id].data = request.data();
}

void http::delete_group(Step& step, const api::ConversationRequest& request, api::Accepted& expected) {
  client::GroupChange change;
  change.mutable_delete_group();
  send_change(step, request.conversation(), change, expected);
}

void http::join_group(Step& step, const api::JoinGroupRequest& request, api::Accepted& expected) {
  client::GroupChange change;
  change.mutable_join()->set_secret(request.secret());
  send_change(step, request.conversation(), change, expected);
}

void http::preview_group(Step& step, const api::JoinGroupRequest& request, api::GroupPreview& expected) {
  step.refuse_if(!request.secret().empty() && is_confined(step.state, step.caller_id()), client::PERMISSION_DENIED,
                 Reason::CONFINED);
  const client::GroupPreview preview = preview_of(step, step.group(request.conversation()), request.secret());
  expected.set_title(preview.title());
  if (request.secret().empty()) return expected.mutable_invited_by()->set_id(preview.invited_by());
  expected.set_member_count(preview.member_count());
  expected.set_is_member(preview.is_member());
  expected.set_asks_approval(preview.asks_approval());
  expected.set_has_requested(preview.has_requested());
}

void frames::preview_group(Step& step, const client::ClientFrame& frame, client::ServerFrame& expected) {
  step.refuse_if(!frame.preview_group().secret().empty() && is_confined(step.state, step.caller_id()),
                 client::PERMISSION_DENIED, Reason::CONFINED);
  *expected.mutable_group_preview() =
      preview_of(step, step.group(hex(frame.preview_group().conversation())), frame.preview_group().secret());
}

void http::decline_invitation(Step& step, const api::ConversationRequest& request, api::Empty&) {
  decline(step, step.group(request.conversation()));
}

void frames::decline_invitation(Step& step, const client::ClientFrame& frame, client::ServerFrame& expected) {
  decline(step, step.group(hex(frame.decline_invitation().conversation())));
  expected.mutable_invitation_declined();
}

void http::set_group_permissions(Step& step, const api::SetPermissionsRequest& request, api::Accepted& expected) {
  const auto role = [](api::Role named) { return static_cast<client::GroupRole>(named); };
  client::Payload payload;
  client::GroupPermissions& permissions = *payload.mutable_change()->mutable_set_permissions();
  permissions.set_send(role(request.send()));
  permissions.set_edit(role(request.edit()));
  permissions.set_add(role(request.add()));
  permissions.set_history_to_newcomers(request.history_to_newcomers());
  if (request.has_mention_everyone()) payload.set_everyone_role(role(request.mention_everyone()));
  send_over_http(step, step.group(request.conversation()), payload, expected);
}

void http::create_group_link(Step& step, const api::CreateGroupLinkRequest& request, api::GroupLink& expected) {
  const ConversationId id = step.group(request.conversation());
  const std::string secret = step.is_real() ? step.actual(expected).secret() : "";
  Draft draft{id, step.caller_id(), {}, step.login->id};
  draft.payload.set_lasts_ms(std::uint64_t{1'000} * request.expires_in_s());
  client::CreateLink& link = *draft.payload.mutable_change()->mutable_create_link();
  link.set_secret_hash(hash_of(secret));
  link.set_asks_approval(request.asks_approval());
  link.set_uses_max(request.max_uses());
  send_event(step, draft);
  step.state.conversations[id].link_secrets.push_back(secret);
  describe_link(link.secret_hash(), step.state.model.group(id)->grants().links().at(link.secret_hash()), expected);
  expected.set_secret(secret);
  expected.set_url(absl::StrCat(base_url, "/#join=", id.hex(), ".", hex(secret)));
}

void http::revoke_group_link(Step& step, const api::GroupLinkRequest& request, api::Accepted& expected) {
  client::GroupChange change;
  change.mutable_revoke_link()->set_secret_hash(request.id());
  send_change(step, request.conversation(), change, expected);
}

void http::answer_join_request(Step& step, const api::AnswerJoinRequest& request, api::Accepted& expected) {
  client::GroupChange change;
  const Account& user = step.user_or_deleted(request.user());
  change.mutable_answer()->set_user(user.id.value());
  change.mutable_answer()->set_admit(request.admit());
  send_change(step, request.conversation(), change, expected);
}

void http::lift_ban(Step& step, const api::LiftBanRequest& request, api::Accepted& expected) {
  client::GroupChange change;
  change.mutable_lift_ban()->set_user(step.user_or_deleted(request.user()).id.value());
  send_change(step, request.conversation(), change, expected);
}

void http::add_members(Step& step, const api::AddMembersRequest& request, api::Accepted& expected) {
  client::GroupChange change;
  add_named(step, request.users(), *change.mutable_add()->mutable_users());
  send_change(step, request.conversation(), change, expected);
}

void http::set_member_role(Step& step, const api::SetRoleRequest& request, api::Accepted& expected) {
  client::GroupChange change = handover_to(step.user_or_deleted(request.user()).id);
  change.mutable_set_role()->set_role(static_cast<client::GroupRole>(request.role()));
  send_change(step, request.conversation(), change, expected);
}

void http::remove_member(Step& step, const api::RemoveMemberRequest& request, api::Accepted& expected) {
  const UserId user = step.user_or_deleted(request.user()).id;
  client::GroupChange change = removal_of(user);
  change.mutable_remove()->set_ban(request.ban());
  if (user == step.caller_id()) change.mutable_leave();
  send_change(step, request.conversation(), change, expected);
}

}  // namespace chasqui::sim::spec
