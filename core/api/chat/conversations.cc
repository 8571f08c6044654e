// The routes that manage groups.
#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/api/chat/events.h"
#include "core/api/chat/external_groups.h"
#include "core/api/chat/group_previews.h"
#include "core/api/handlers.h"
#include "core/api/rows.h"
#include "core/api/users.h"
#include "core/base/check.h"
#include "core/base/digest.h"
#include "core/base/levels.h"
#include "core/gateway/group_content.h"

namespace chasqui::api {
namespace {

Task<ConversationId> resolve_group(Call& call, const std::string& name) {
  const auto id =
      ConversationId::from_hex(absl::AsciiStrToLower(absl::StripAsciiWhitespace(name))).value_or(ConversationId());
  if (!id.is_group())
    co_await call.invalid("the conversation must be a group: pass the 32 hexadecimal digits of its ID");
  co_return id;
}

Task<> change_group(Call& call, const std::string& name, client::GroupChange change, Accepted& response) {
  const ConversationId group = co_await resolve_group(call, name);
  client::Payload payload;
  *payload.mutable_change() = std::move(change);
  co_await append_event(call, group, std::move(payload), response);
}

Task<> resolve_members(Call& call, const google::protobuf::RepeatedPtrField<std::string>& names,
                       google::protobuf::RepeatedField<std::uint64_t>& users) {
  for (const std::string& name : names) {
    const UserId user = co_await resolve_id(call, name);
    if (std::ranges::count(users, user.value()) == 0) users.Add(user.value());
  }
  // The group's shard treats an ID without an account like a user who refuses to be added, and would invite it.
  std::vector<std::string> wanted;
  for (const std::uint64_t user : users) wanted.push_back(account_key(call, UserId(user)));
  const RowMap accounts = co_await get_rows(call, wanted);
  for (const std::uint64_t user : users) {
    if (accounts.contains(account_key(call, UserId(user)))) continue;
    co_await call.fail(client::NOT_FOUND, absl::StrCat("the user id:", user,
                                                       " does not exist or has been deleted: omit it from the list"));
  }
}

// Only the stored event shows who has become a member.
Task<> report_invited(Call& call, Accepted& response) {
  const auto group = ConversationId::parse(response.conversation()).value_or(ConversationId());
  const Result page = co_await call.try_ask(history_query(call, group, Seq(response.seq() - 1), 1));
  if (!page.ok() && page.code() != client::PERMISSION_DENIED)
    co_await call.fail(client::ABORTED, "the change is stored, but its result cannot be read now: get the group");
  for (const client::Event& event : page.frame.history().events()) {
    Event change;
    describe_event(group, event, {}, change);
    if (event.seq() == response.seq() && change.has_invited()) *response.mutable_invited() = change.invited();
  }
  co_await fill_handles(call, response);
}

// An older leader would not know these requests.
Task<> require_group_entry_level(Call& call) {
  if (call.context.level < levels::alerts)
    co_await call.fail(client::UNAVAILABLE, "this route needs feature level 13: finish the upgrade of all nodes");
}

void describe_link(const client::GroupLink& link, GroupLink& out) {
  out.set_id(link.secret_hash());
  out.set_asks_approval(link.asks_approval());
  if (link.expires_ms() != 0) out.set_expires_ms(link.expires_ms());
  if (link.uses_max() != 0) out.set_max_uses(link.uses_max());
  out.set_uses(link.uses());
  out.mutable_by()->set_id(link.by());
}

void describe_creation(const ExternalGroup& group, Accepted& response) {
  client::Accepted first;
  first.set_seq(1);
  first.set_time_ms(group.row.created_ms());
  first.set_again(true);
  describe_accepted(group.id, first, response);
}

// A concurrent request with the same external ID may have created the group.
Task<> find_created_group(Call& call, client::Error failure) {
  if (failure.code() != client::FAILED_PRECONDITION) co_await call.fail(failure);
  const auto& request = static_cast<const CreateGroupRequest&>(*call.input.request);
  const ExternalGroup group = co_await find_external_group(call, request.external_id());
  if (!group.exists()) co_await call.fail(failure);
  describe_creation(group, static_cast<Accepted&>(*call.response));
}

}  // namespace

Task<> create_group(Call& call, const CreateGroupRequest& request, Accepted& response) {
  if (request.has_external_id() || request.has_data()) co_await require_application_level(call);
  ExternalGroup group{new_group_id(call), {}};
  if (request.has_external_id()) {
    ExternalGroup found = co_await find_external_group(call, request.external_id());
    group = std::move(found);
    call.recovery = find_created_group;
  }
  client::Payload payload;
  client::CreateGroup& create = *payload.mutable_change()->mutable_create();
  create.set_title(request.title());
  create.set_description(request.description());
  if (group.exists()) {
    // A request is valid or not whatever exists already.
    const absl::Status status = gateway::check_group_change(payload.change());
    if (!status.ok()) co_await call.fail(client::INVALID_ARGUMENT, std::string(status.message()));
    co_return describe_creation(group, response);
  }
  auto& members = *create.mutable_members();
  co_await resolve_members(call, request.members(), members);
  members.erase(std::remove(members.begin(), members.end(), call.caller.id.value()), members.end());
  log::SendKey details;
  details.set_group_external_id(request.external_id());
  if (request.has_data()) details.set_group_data(request.data());
  CHASQUI_ASSERT(group.id.is_group(), "a new group's ID cannot name a direct conversation");
  const bool has_members = !members.empty();
  co_await append_event(call, group.id, std::move(payload), response, details);
  if (has_members) co_await report_invited(call, response);
}

Task<> find_group(Call& call, const FindGroupRequest& request, Group& response) {
  const ExternalGroup group = co_await find_external_group(call, request.external_id());
  if (!group.exists())
    co_await call.fail(client::NOT_FOUND, "you have no group with this external_id: create it with POST /v1/groups");
  ConversationRequest by_id;
  by_id.set_conversation(group.id.hex());
  co_await get_group(call, by_id, response);
}

Task<> get_group(Call& call, const ConversationRequest& request, Group& response) {
  const ConversationId id = co_await resolve_group(call, request.conversation());
  const Result result = co_await call.ask(group_query(call, id));
  const client::GroupDescription& group = result.frame.group();
  response.set_id(id.str());
  response.set_title(group.title());
  response.set_description(group.description());
  response.set_created_ms(group.created_ms());
  if (!group.external_id().empty()) response.set_external_id(group.external_id());
  if (!group.data().empty()) response.set_data(group.data());
  for (const client::GroupMember& member : group.members()) {
    Member& listed = *response.add_members();
    listed.mutable_user()->set_id(member.user());
    listed.set_role(api_role(member.role()));
  }
  describe_permissions(group.permissions(), *response.mutable_permissions());
  if (group.has_everyone_role()) response.mutable_permissions()->set_mention_everyone(api_role(group.everyone_role()));
  for (const client::GroupLink& link : group.links()) describe_link(link, *response.add_links());
  for (const std::uint64_t user : group.requests()) response.add_join_requests()->set_id(user);
  for (const std::uint64_t user : group.banned()) response.add_banned()->set_id(user);
  for (const std::uint64_t user : group.invited()) {
    GroupInvitation& listed = *response.add_invitations();
    listed.mutable_user()->set_id(user);
    const auto known = std::ranges::find(group.invitations(), user, &client::GroupInvitation::user);
    if (known == group.invitations().end()) continue;
    listed.mutable_by()->set_id(known->by());
    listed.set_device(known->device());
    listed.set_time_ms(known->time_ms());
  }
}

Task<> edit_group(Call& call, const EditGroupRequest& request, Accepted& response) {
  const ConversationId group = co_await resolve_group(call, request.conversation());
  if (request.has_data()) co_await require_application_level(call);
  client::Payload payload;
  client::EditGroup& edit = *payload.mutable_change()->mutable_edit();
  if (request.has_title()) edit.set_title(request.title());
  if (request.has_description()) edit.set_description(request.description());
  log::SendKey details;
  if (request.has_data()) details.set_group_data(request.data());
  co_await append_event(call, group, std::move(payload), response, details);
}

Task<> delete_group(Call& call, const ConversationRequest& request, Accepted& response) {
  client::GroupChange change;
  change.mutable_delete_group();
  return change_group(call, request.conversation(), std::move(change), response);
}

Task<> join_group(Call& call, const JoinGroupRequest& request, Accepted& response) {
  client::GroupChange change;
  change.mutable_join()->set_secret(request.secret());
  return change_group(call, request.conversation(), std::move(change), response);
}

Task<> preview_group(Call& call, const JoinGroupRequest& request, GroupPreview& response) {
  const ConversationId id = co_await resolve_group(call, request.conversation());
  co_await require_group_entry_level(call);
  const Result result = co_await call.ask(group_preview_query(call, id, request.secret()));
  describe_group_preview(result.frame.group_preview(), response);
}

Task<> decline_invitation(Call& call, const ConversationRequest& request, Empty&) {
  co_await charge_setting(call);
  const ConversationId id = co_await resolve_group(call, request.conversation());
  co_await require_group_entry_level(call);
  client::ClientFrame frame;
  frame.mutable_decline_invitation()->set_conversation(id.str());
  co_await call.ask(frame_query(call, shard_of(call.caller.id, call.shards()), frame));
}

// The request names all four older permissions. Filling in absent ones could undo another admin's concurrent change.
Task<> set_group_permissions(Call& call, const SetPermissionsRequest& request, Accepted& response) {
  const ConversationId group = co_await resolve_group(call, request.conversation());
  // An older leader would ignore the role.
  if (request.has_mention_everyone() && call.context.level < levels::organizations) {
    co_await call.fail(client::UNAVAILABLE,
                       "mention_everyone needs feature level 12: omit it, or finish the upgrade of all nodes");
  }
  client::Payload payload;
  client::GroupPermissions& permissions = *payload.mutable_change()->mutable_set_permissions();
  permissions.set_send(static_cast<client::GroupRole>(request.send()));
  permissions.set_edit(static_cast<client::GroupRole>(request.edit()));
  permissions.set_add(static_cast<client::GroupRole>(request.add()));
  permissions.set_history_to_newcomers(request.history_to_newcomers());
  if (request.has_mention_everyone())
    payload.set_everyone_role(static_cast<client::GroupRole>(request.mention_everyone()));
  co_await append_event(call, group, std::move(payload), response);
}

// Only the secret's hash is stored, so a retry could not return the secret. The route takes no Idempotency-Key.
Task<> create_group_link(Call& call, const CreateGroupLinkRequest& request, GroupLink& response) {
  const ConversationId group = co_await resolve_group(call, request.conversation());
  const std::string secret = call.random().bytes(bounds::group_link_secret_bytes);
  const std::int64_t lasts_ms = std::int64_t{request.expires_in_s()} * 1'000;
  client::Payload payload;
  payload.set_lasts_ms(static_cast<std::uint64_t>(lasts_ms));
  client::CreateLink& create = *payload.mutable_change()->mutable_create_link();
  create.set_secret_hash(secret_hash(secret));
  create.set_asks_approval(request.asks_approval());
  create.set_uses_max(request.max_uses());
  Query query = send_query(call, group, payload);
  const auto frame = decode<client::ClientFrame>(query.body.frame());
  co_await call.enforce(call.context.request_rates.take_send(call.now().mono, call.requester(), frame.send()));
  const Result result = co_await call.ask(std::move(query));

  client::GroupLink link;
  link.set_secret_hash(create.secret_hash());
  link.set_asks_approval(create.asks_approval());
  if (lasts_ms != 0) link.set_expires_ms(result.frame.accepted().time_ms() + lasts_ms);
  link.set_uses_max(create.uses_max());
  link.set_by(call.caller.id.value());
  describe_link(link, response);
  response.set_secret(secret);
  response.set_url(absl::StrCat(call.input.base_url, "/#join=", group.hex(), ".", absl::BytesToHexString(secret)));
}

Task<> revoke_group_link(Call& call, const GroupLinkRequest& request, Accepted& response) {
  client::GroupChange change;
  change.mutable_revoke_link()->set_secret_hash(request.id());
  return change_group(call, request.conversation(), std::move(change), response);
}

Task<> answer_join_request(Call& call, const AnswerJoinRequest& request, Accepted& response) {
  const UserId user = co_await resolve_id(call, request.user());
  client::GroupChange change;
  change.mutable_answer()->set_user(user.value());
  change.mutable_answer()->set_admit(request.admit());
  co_await change_group(call, request.conversation(), std::move(change), response);
}

Task<> lift_ban(Call& call, const LiftBanRequest& request, Accepted& response) {
  const UserId user = co_await resolve_id(call, request.user());
  client::GroupChange change;
  change.mutable_lift_ban()->set_user(user.value());
  co_await change_group(call, request.conversation(), std::move(change), response);
}

Task<> add_members(Call& call, const AddMembersRequest& request, Accepted& response) {
  client::GroupChange change;
  auto& users = *change.mutable_add()->mutable_users();
  co_await resolve_members(call, request.users(), users);
  co_await change_group(call, request.conversation(), std::move(change), response);
  co_await report_invited(call, response);
}

Task<> set_member_role(Call& call, const SetRoleRequest& request, Accepted& response) {
  const UserId user = co_await resolve_id(call, request.user());
  client::GroupChange change;
  change.mutable_set_role()->set_user(user.value());
  change.mutable_set_role()->set_role(static_cast<client::GroupRole>(request.role()));
  co_await change_group(call, request.conversation(), std::move(change), response);
}

Task<> remove_member(Call& call, const RemoveMemberRequest& request, Accepted& response) {
  const UserId user = co_await resolve_id(call, request.user());
  client::GroupChange change;
  change.mutable_remove()->set_user(user.value());
  change.mutable_remove()->set_ban(request.ban());
  if (user == call.caller.id) change.mutable_leave();
  co_await change_group(call, request.conversation(), std::move(change), response);
}

}  // namespace chasqui::api
