#include "core/api/groups/automatic_members.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/api/groups/managed_groups.h"
#include "core/api/rows.h"
#include "core/api/users.h"
#include "core/base/bounds.h"
#include "core/shard/group.h"

namespace chasqui::api {
namespace {

Task<> report_group_failure(Call& call, ConversationId group, const char* action, const std::string& detail) {
  Query query(shard_of(group, call.shards()));
  add_audit(call, query, action, group.hex(), detail);
  co_await call.ask(std::move(query));
}

}  // namespace

Task<std::vector<UserId>> join_automatically(Call& call, std::span<const StoredAccount> accounts, ConversationId id,
                                             const char* reason) {
  const ManagedGroupRow group = co_await read_managed_group(call, id);
  std::vector<UserId> members;
  if (!group.exists()) co_return members;
  ServerChange addition;
  std::vector<std::string> handles;
  for (const StoredAccount& account : accounts) {
    if (shard::find_member(group.row, account.id) == nullptr) {
      std::string obstacle;
      if (!group.has_room_for(handles.size() + 1))
        obstacle = absl::StrCat("the group is full at ", bounds::group_members_max, " members");
      if (shard::is_banned(group.row, account.id)) obstacle = "the user is banned from the group";
      if (!obstacle.empty()) {
        co_await report_group_failure(call, id, "group.add_failed",
                                      absl::StrCat(account.row.handle(), " (", reason, "): ", obstacle));
        continue;
      }
      addition.change.mutable_add()->add_users(account.id.value());
      handles.push_back(account.row.handle());
    }
    members.push_back(account.id);
  }
  addition.action = "group.add";
  addition.detail = absl::StrCat(absl::StrJoin(handles, ", "), " (", reason, ")");
  if (!handles.empty()) co_await commit_server_change(call, id, addition);
  if (!members.empty()) co_await replace_suspended_owner(call, id);
  co_return members;
}

Task<bool> leave_automatically(Call& call, const StoredAccount& account, ConversationId id, const char* reason,
                               UserId last_heir) {
  const ManagedGroupRow group = co_await read_managed_group(call, id);
  if (shard::find_member(group.row, account.id) == nullptr) co_return true;
  ServerChange removal;
  removal.action = "group.remove";
  removal.detail = absl::StrCat(account.row.handle(), " ", reason);
  removal.change.mutable_remove()->set_user(account.id.value());
  if (shard::owner_of(group.row) == account.id) {
    bool is_replaced = co_await replace_owner(call, group, removal.detail, last_heir);
    if (!is_replaced && last_heir) {
      const StoredAccount heir = co_await find_account(call, last_heir);
      if (heir.id) co_await join_automatically(call, std::span(&heir, 1), id, "inherits the group");
      const ManagedGroupRow joined = co_await read_managed_group(call, id);
      is_replaced = co_await replace_owner(call, joined, removal.detail, last_heir);
    }
    if (!is_replaced) {
      co_await report_group_failure(call, id, "group.remove_failed",
                                    removal.detail + ", but no other member can own the group");
      co_return false;
    }
  }
  co_await commit_server_change(call, id, removal);
  co_return true;
}

}  // namespace chasqui::api
