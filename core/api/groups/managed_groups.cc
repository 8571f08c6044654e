#include "core/api/groups/managed_groups.h"

#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "core/api/chat/events.h"
#include "core/api/rows.h"
#include "core/api/users.h"
#include "core/base/bounds.h"
#include "core/base/check.h"
#include "core/base/levels.h"
#include "core/gateway/name_text.h"
#include "core/shard/group.h"
#include "core/shard/group_work.h"

namespace chasqui::api {

bool ManagedGroupRow::has_room_for(std::uint64_t more) const {
  return static_cast<std::uint64_t>(row.members_size()) + more <= bounds::group_members_max;
}

Task<> require_group_management(Call& call) {
  if (call.context.level < levels::organizations) co_await call.fail(client::UNAVAILABLE, shard::no_administration_yet);
}

Task<ManagedGroupRow> read_managed_group(Call& call, ConversationId id) {
  const std::string row = co_await get_row(call, keys::group(shard_of(id, call.shards()), id));
  ManagedGroupRow group{id, decode<state::Group>(row)};
  co_return group;
}

Task<ManagedGroupRow> resolve_managed_group(Call& call, const std::string& name) {
  const std::string digits = absl::AsciiStrToLower(std::string(gateway::without_blanks_around(name)));
  const ConversationId id = ConversationId::from_hex(digits).value_or(ConversationId());
  if (!id.is_group())
    co_await call.invalid("a group is named by the 32 hexadecimal digits of its ID: look it up in the list of groups");
  ManagedGroupRow group = co_await read_managed_group(call, id);
  if (!group.exists())
    co_await call.fail(client::NOT_FOUND, absl::StrCat("there is no group ", id.hex(), ": it may have been deleted"));
  co_return group;
}

Task<> commit_server_change(Call& call, ConversationId group, const ServerChange& wanted) {
  CHASQUI_ASSERT(group.is_group(), "the server changes only groups");
  client::Payload payload;
  *payload.mutable_change() = wanted.change;
  Query query = send_query(call, group, std::move(payload));
  query.body.set_user(server_user.value());
  log::SendKey& key = *query.body.mutable_send_key();
  key.set_id(new_record_id(call));
  key.set_audit_entry(audit_record(call, wanted.action, group.hex(), wanted.detail));
  key.set_departed(wanted.departed.value());
  const Result result = co_await call.try_ask(std::move(query));
  if (result.ok()) co_return;
  const client::Code code = result.code();
  if (code == client::PERMISSION_DENIED || code == client::FAILED_PRECONDITION || code == client::NOT_FOUND)
    co_await call.fail(client::ABORTED, "the group has just changed: try again");
  co_await call.fail(result.frame.error());
}

Task<bool> replace_owner(Call& call, const ManagedGroupRow& group, const std::string& reason, UserId last_heir) {
  const std::vector<UserId> members = shard::member_users(group.row);
  std::vector<std::string> wanted;
  wanted.reserve(members.size());
  for (const UserId user : members) wanted.push_back(account_key(call, user));
  RowMap rows = co_await get_rows(call, wanted);
  std::vector<std::uint64_t> passed_over;
  for (const UserId user : members) {
    const std::string& row = rows[account_key(call, user)];
    if (row.empty() || !shard::may_inherit(decode<state::Account>(row))) passed_over.push_back(user.value());
  }
  ServerChange handover;
  handover.departed = shard::owner_of(group.row);
  const UserId heir = shard::successor(group.row, handover.departed, passed_over).value_or(last_heir);
  if (shard::find_member(group.row, heir) == nullptr) co_return false;
  handover.change.mutable_set_role()->set_user(heir.value());
  handover.change.mutable_set_role()->set_role(client::OWNER);
  handover.action = "group.owner";
  handover.detail = absl::StrCat(decode<state::Account>(rows[account_key(call, heir)]).handle(), ": ", reason);
  co_await commit_server_change(call, group.id, handover);
  co_return true;
}

Task<> replace_suspended_owner(Call& call, ConversationId id) {
  const ManagedGroupRow group = co_await read_managed_group(call, id);
  if (!group.exists()) co_return;
  const StoredAccount owner = co_await find_account(call, shard::owner_of(group.row));
  if (!owner.row.security().is_suspended()) co_return;
  const std::string reason = owner.row.handle() + " is suspended";
  co_await replace_owner(call, group, reason);
}

Task<records::GroupRules> read_group_rules(Call& call) {
  const std::string row = co_await get_row(call, shard::group_rules_key());
  records::GroupRules rules = decode<records::Record>(row).group_rules();
  co_return rules;
}

}  // namespace chasqui::api
