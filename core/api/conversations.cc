// The routes that list conversations and manage groups.
#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "core/api/chats.h"
#include "core/api/events.h"
#include "core/api/handlers.h"
#include "core/api/rows.h"
#include "core/api/users.h"
#include "core/base/check.h"
#include "core/base/digest.h"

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
  const auto count = static_cast<std::uint64_t>(names.size());
  if (count >= bounds::group_members_max)
    co_await call.invalid(
        absl::StrCat("the request names ", count, " users, but the limit is ", bounds::group_members_max - 1));
  for (const std::string& name : names) {
    const UserId user = co_await resolve_id(call, name);
    if (std::ranges::count(users, user.value()) == 0) users.Add(user.value());
  }
}

// Index updates are committed in batches. Waiting for the current batch lets a caller see what it has just sent.
Task<client::SyncPage> read_index(Call& call, Version below) {
  constexpr int attempts_max = 12;
  client::ClientFrame frame;
  frame.mutable_sync()->set_below_version(below.value());
  std::uint64_t first_top = 0;
  for (int attempt = 1;; ++attempt) {
    const Result result = co_await call.ask(frame_query(call, shard_of(call.caller.id, call.shards()), frame));
    const client::SyncPage& page = result.frame.sync();
    if (attempt == 1) first_top = page.top_version();
    const bool has_uncommitted = !page.entries().empty() && page.entries().rbegin()->version() == 0;
    if (!has_uncommitted || page.top_version() != first_top || attempt == attempts_max) co_return page;
    co_await call.sleep(std::int64_t{20} * attempt);
  }
}

void describe_entry(const ConversationId& id, const client::IndexEntry& entry, UserId self, Conversation& out) {
  out.set_id(id.str());
  out.set_is_group(id.is_group());
  if (!id.is_group()) out.mutable_peer()->set_id(id.other_than(self).value());
  out.set_last_seq(entry.head());
  out.set_read_seq(entry.read());
  out.set_unread(entry.messages() - std::min(entry.messages(), entry.messages_read()));
  out.set_is_request(entry.gate() == client::REQUEST || entry.is_invitation());
  out.set_is_blocked(entry.gate() == client::BLOCKED);
}

}  // namespace

// The cursor is the index version and the ID of the last conversation. Several conversations can share a version.
Task<> list_conversations(Call& call, const PageRequest& request, ConversationPage& response) {
  co_await check_limit(call, request.limit());
  const std::string position = co_await decode_cursor(call, request.cursor());
  if (!position.empty() && position.size() < 8) co_await call.invalid("the cursor belongs to another list");
  const std::uint64_t version = position.empty() ? 0 : first_8(position);
  const std::string last_id = position.substr(std::min<std::size_t>(position.size(), 8));
  const Version below(last_id.empty() ? version : version + 1);
  const client::SyncPage page = co_await read_index(call, below);
  if (page.next_below() != 0) response.set_next_cursor(encode_cursor(shard::big_endian_64(page.next_below())));
  std::vector<Query> groups;
  std::vector<ChatToDescribe> chats;
  std::string listed;
  for (const client::IndexEntry& entry : page.entries()) {
    const auto id = ConversationId::parse(entry.conversation());
    const bool has_moved_up = version != 0 && entry.version() > version;
    if (!id || entry.version() == 0 || has_moved_up || (entry.version() == version && entry.conversation() <= last_id))
      continue;
    if (id->is_group() && entry.head() == 0 && !entry.is_invitation()) continue;  // the invitation has ended
    if (static_cast<std::uint32_t>(response.items_size()) == request.limit()) {
      response.set_next_cursor(encode_cursor(listed));
      break;
    }
    Conversation& item = *response.add_items();
    describe_entry(*id, entry, call.caller.id, item);
    ChatSettings* settings = item.mutable_settings();
    if (id->is_group()) groups.push_back(group_query(call, *id));
    if (entry.hides() != 0) chats.push_back({*id, index_marks_of(entry), settings});
    listed = shard::big_endian_64(entry.version()) + entry.conversation();
  }
  const std::vector<Result> described = co_await call.try_ask_all(std::move(groups), 1'000);
  co_await describe_chats(call, chats);
  CHASQUI_ASSERT(std::cmp_less_equal(response.items_size(), request.limit()), "a page respects its limit");
  auto group = described.begin();
  for (Conversation& item : *response.mutable_items()) {
    if (!item.is_group()) continue;
    CHASQUI_ASSERT(group != described.end(), "each listed group was queried");
    if (group->ok()) item.set_title(group->frame.group().title());
    ++group;
  }
}

Task<> create_group(Call& call, const CreateGroupRequest& request, Accepted& response) {
  client::Payload payload;
  client::CreateGroup& create = *payload.mutable_change()->mutable_create();
  create.set_title(request.title());
  create.set_description(request.description());
  auto& members = *create.mutable_members();
  co_await resolve_members(call, request.members(), members);
  members.erase(std::remove(members.begin(), members.end(), call.caller.id.value()), members.end());
  const ConversationId id = new_group_id(call);
  CHASQUI_ASSERT(id.is_group(), "a new group's ID cannot name a direct conversation");
  co_await append_event(call, id, std::move(payload), response);
}

Task<> get_group(Call& call, const ConversationRequest& request, Group& response) {
  const ConversationId id = co_await resolve_group(call, request.conversation());
  const Result result = co_await call.ask(group_query(call, id));
  const client::GroupDescription& group = result.frame.group();
  response.set_id(id.str());
  response.set_title(group.title());
  response.set_description(group.description());
  response.set_created_ms(group.created_ms());
  for (const client::GroupMember& member : group.members()) {
    Member& listed = *response.add_members();
    listed.mutable_user()->set_id(member.user());
    if (Role_IsValid(member.role())) listed.set_role(static_cast<Role>(member.role()));
  }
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
  client::GroupChange change;
  client::EditGroup& edit = *change.mutable_edit();
  if (request.has_title()) edit.set_title(request.title());
  if (request.has_description()) edit.set_description(request.description());
  return change_group(call, request.conversation(), std::move(change), response);
}

Task<> delete_group(Call& call, const ConversationRequest& request, Accepted& response) {
  client::GroupChange change;
  change.mutable_delete_group();
  return change_group(call, request.conversation(), std::move(change), response);
}

Task<> join_group(Call& call, const ConversationRequest& request, Accepted& response) {
  client::GroupChange change;
  change.mutable_join();
  return change_group(call, request.conversation(), std::move(change), response);
}

Task<> add_members(Call& call, const AddMembersRequest& request, Accepted& response) {
  client::GroupChange change;
  auto& users = *change.mutable_add()->mutable_users();
  co_await resolve_members(call, request.users(), users);
  co_await change_group(call, request.conversation(), std::move(change), response);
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
