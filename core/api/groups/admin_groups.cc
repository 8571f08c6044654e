// The routes by which administrators list groups, change their members and name their owners.
#include <algorithm>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/api/groups/managed_groups.h"
#include "core/api/groups/scim_group_records.h"
#include "core/api/handlers.h"
#include "core/api/letter_case.h"
#include "core/api/rows.h"
#include "core/api/users.h"
#include "core/base/bounds.h"
#include "core/base/check.h"
#include "core/gateway/name_text.h"
#include "core/shard/group.h"
#include "core/shard/group_grants.h"
#include "core/shard/group_work.h"

namespace chasqui::api {
namespace {

void describe_managed_group(const ManagedGroupRow& group, const records::GroupRules& rules, ManagedGroup& out) {
  CHASQUI_ASSERT(group.exists(), "a deleted group is not shown");
  out.set_id(group.id.str());
  out.set_title(group.row.title());
  out.set_description(group.row.description());
  out.set_created_ms(group.row.created_ms());
  out.mutable_owner()->set_id(shard::owner_of(group.row).value());
  out.set_member_count(static_cast<std::uint32_t>(group.row.members_size()));
  out.set_is_full(!group.has_room_for(1));
  out.set_shows_history(group.row.permissions().history_to_newcomers());
  const auto rule = std::ranges::find(rules.rules(), out.id(), &records::GroupRules::Rule::group);
  out.set_is_default(rule != rules.rules().end() && rule->is_default());
  if (rule != rules.rules().end() && !rule->claim_value().empty()) out.set_claim_value(rule->claim_value());
}

Task<> name_scim_client(Call& call, ConversationId id, ManagedGroup& out) {
  const StoredScimGroup known = co_await read_scim_group(call, id);
  if (known.client()) out.mutable_scim_client()->set_id(known.client().value());
}

Task<> check_group_owner(Call& call, ManagedGroup& group) {
  const StoredAccount owner = co_await find_account(call, UserId(group.owner().id()));
  group.set_needs_owner(!owner.id || owner.row.security().is_suspended());
}

bool title_matches(const ListGroupsRequest& request, const std::string& title) {
  return absl::StrContains(search_key(title), search_key(gateway::without_blanks_around(request.q())));
}

Task<> refuse_non_member(Call& call, const std::string& name, const char* fix) {
  co_await call.fail(client::NOT_FOUND, absl::StrCat(name, " is not a member of this group: ", fix));
}

}  // namespace

// There is no index of groups. The scan reads one row of each group's conversation and skips the rest, so it also finds
// the groups of earlier versions. The cursor is the key at which it continues.
Task<> list_managed_groups(Call& call, const ListGroupsRequest& request, ManagedGroupPage& response) {
  const std::string position = co_await decode_cursor(call, request.cursor());
  UserId member;
  if (request.has_user()) {
    const UserId resolved = co_await resolve_id(call, request.user());
    member = resolved;
  }
  const records::GroupRules rules = co_await read_group_rules(call);
  const MonoTime deadline = call.now().mono + seconds(1);
  const std::vector<ShardId> shards = shards_from(call, position);
  for (const ShardId shard : shards) {
    const std::string prefix = keys::shard_begin(shard) + 'C';
    Scan scan(prefix, 1);
    scan.skip_to(std::max(position, prefix + '\x80'));  // group IDs have the top bit set
    while (!scan.is_done()) {
      response.set_next_cursor(encode_cursor(scan.position()));
      if (call.now().mono >= deadline) co_return;
      const peer::ApiRows page = co_await scan.next(call);
      if (page.rows().empty()) continue;
      const ConversationId id = keys::parse(page.rows(0).key()).value_or(keys::Parsed()).conversation;
      scan.skip_to(keys::prefix_end(prefix + id.str()));
      const ManagedGroupRow group = co_await read_managed_group(call, id);
      if (!group.exists() || (member && shard::find_member(group.row, member) == nullptr)) continue;
      if (!title_matches(request, group.row.title())) continue;
      ManagedGroup item;
      describe_managed_group(group, rules, item);
      co_await name_scim_client(call, id, item);
      if (request.automatic() && !item.is_default() && !item.has_claim_value() && !item.has_scim_client()) continue;
      if (std::cmp_equal(response.items_size(), request.limit())) co_return;
      co_await check_group_owner(call, item);
      *response.add_items() = std::move(item);
    }
  }
  response.clear_next_cursor();
}

Task<> get_managed_group(Call& call, const ManagedGroupRequest& request, ManagedGroup& response) {
  const ManagedGroupRow group = co_await resolve_managed_group(call, request.conversation());
  const records::GroupRules rules = co_await read_group_rules(call);
  describe_managed_group(group, rules, response);
  co_await name_scim_client(call, group.id, response);
  co_await check_group_owner(call, response);
  for (const state::Member& member : group.row.members()) {
    Member& listed = *response.add_members();
    listed.mutable_user()->set_id(member.user());
    listed.set_role(static_cast<Role>(member.role()));
  }
}

// Users who are members already are skipped, so that the request can be repeated.
Task<> add_managed_members(Call& call, const AddMembersRequest& request, Empty&) {
  co_await require_group_management(call);
  if (request.users().empty() || std::cmp_greater_equal(request.users_size(), bounds::group_members_max)) {
    co_await call.invalid(absl::StrCat("the request names ", request.users_size(), " users, but it must name 1 to ",
                                       bounds::group_members_max - 1));
  }
  const ManagedGroupRow group = co_await resolve_managed_group(call, request.conversation());
  ServerChange addition;
  addition.action = "group.add";
  std::set<UserId> added;
  for (const std::string& name : request.users()) {
    const StoredAccount account = co_await resolve_user(call, name);
    if (shard::is_banned(group.row, account.id)) {
      co_await call.fail(client::FAILED_PRECONDITION,
                         account.row.handle() + " is banned from this group: one of its admins must lift the ban");
    }
    if (shard::find_member(group.row, account.id) != nullptr || !added.insert(account.id).second) continue;
    addition.change.mutable_add()->add_users(account.id.value());
    absl::StrAppend(&addition.detail, addition.detail.empty() ? "" : ", ", account.row.handle());
  }
  if (!group.has_room_for(added.size())) {
    co_await call.fail(client::FAILED_PRECONDITION,
                       absl::StrCat("the group has ", group.row.members_size(), " members, so ", added.size(),
                                    " more exceed the limit of ", bounds::group_members_max, ": remove some first"));
  }
  if (!added.empty()) co_await commit_server_change(call, group.id, addition);
  co_await replace_suspended_owner(call, group.id);
}

Task<> remove_managed_member(Call& call, const ManagedMemberRequest& request, Empty&) {
  co_await require_group_management(call);
  const UserId user = co_await resolve_id(call, request.user());
  const StoredAccount account = co_await find_account(call, user);
  const ManagedGroupRow group = co_await resolve_managed_group(call, request.conversation());
  ServerChange removal;
  removal.action = "group.remove";
  removal.detail = account.id ? account.row.handle() : absl::StrCat("id:", user.value());
  removal.change.mutable_remove()->set_user(user.value());
  if (shard::find_member(group.row, user) == nullptr && !shard::has_invitation(group.row, user))
    co_await refuse_non_member(call, removal.detail, "they may already have been removed");
  if (shard::owner_of(group.row) == user)
    co_await call.fail(client::FAILED_PRECONDITION, removal.detail + " owns this group: name another owner first");
  co_await commit_server_change(call, group.id, removal);
}

Task<> set_group_owner(Call& call, const ManagedMemberRequest& request, Empty&) {
  co_await require_group_management(call);
  const StoredAccount account = co_await resolve_user(call, request.user());
  const ManagedGroupRow group = co_await resolve_managed_group(call, request.conversation());
  if (!shard::may_inherit(account.row)) {
    co_await call.fail(client::FAILED_PRECONDITION,
                       account.row.handle() + " is suspended, a bot or an embedded account: name an active person");
  }
  if (shard::find_member(group.row, account.id) == nullptr)
    co_await refuse_non_member(call, account.row.handle(), "add them first");
  if (shard::owner_of(group.row) == account.id) co_return;
  ServerChange handover;
  handover.action = "group.owner";
  handover.detail = account.row.handle();
  handover.change.mutable_set_role()->set_user(account.id.value());
  handover.change.mutable_set_role()->set_role(client::OWNER);
  co_await commit_server_change(call, group.id, handover);
}

}  // namespace chasqui::api
