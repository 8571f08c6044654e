// The job that does a user's pending work on groups (core/shard/group_work.h).
//
// A record is removed only after its work is done, and each step first looks at the group, so repeating it is harmless.
// If a shard is unavailable, the job fails and starts again a second later.
#include <algorithm>
#include <iterator>
#include <limits>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/api/commit.h"
#include "core/api/entry_points.h"
#include "core/api/groups/automatic_groups.h"
#include "core/api/groups/automatic_members.h"
#include "core/api/groups/managed_groups.h"
#include "core/api/groups/passive_members.h"
#include "core/api/rows.h"
#include "core/api/users.h"
#include "core/base/check.h"
#include "core/shard/group.h"
#include "core/shard/group_work.h"

namespace chasqui::api {
namespace {

using GroupIds = std::set<ConversationId>;

void insert_group_id(const std::string& bytes, GroupIds& groups) {
  const auto id = ConversationId::parse(bytes);
  if (id && id->is_group()) groups.insert(*id);
}

GroupIds group_ids_in(const records::GroupWork& work) {
  GroupIds groups;
  for (const std::string& bytes : work.groups()) insert_group_id(bytes, groups);
  return groups;
}

// Each attempt starts at another group, so that one unavailable shard does not hold up the other groups for long.
std::vector<ConversationId> from_a_random_group(const Call& call, const GroupIds& groups) {
  std::vector<ConversationId> order(groups.begin(), groups.end());
  if (order.size() > 1)
    std::ranges::rotate(order, order.begin() + static_cast<std::ptrdiff_t>(call.random().below(order.size())));
  return order;
}

// ------------------------------------------------------------------------------------------------------------- joining

Task<> join_as_new_account(Call& call, const StoredAccount& account, const GroupIds& groups, const char* reason) {
  const std::vector<ConversationId> order = from_a_random_group(call, groups);
  for (const ConversationId& id : order) {
    // A repeated attempt must not bring back a user who has joined and left in the meantime.
    const std::string former = co_await get_row(call, keys::former(shard_of(id, call.shards()), id, account.id));
    if (former.empty()) co_await join_automatically(call, std::span(&account, 1), id, reason);
  }
}

Task<> join_default_groups(Call& call, const StoredAccount& account) {
  const records::GroupRules rules = co_await read_group_rules(call);
  GroupIds groups;
  for (const records::GroupRules::Rule& rule : rules.rules()) {
    if (rule.is_default()) insert_group_id(rule.group(), groups);
  }
  co_await join_as_new_account(call, account, groups, "default group");
}

// -------------------------------------------------------------------------------------------------------------- claims

// Only a difference from the user's claimed groups changes a membership. So a member who never had the claim stays,
// and one who has left the group stays out.
Task<> follow_claims(Call& call, const StoredAccount& account, const records::GroupWork& work) {
  const records::GroupRules rules = co_await read_group_rules(call);
  GroupIds ruled;
  GroupIds wanted;
  for (const records::GroupRules::Rule& rule : rules.rules()) {
    if (rule.claim_value().empty()) continue;
    insert_group_id(rule.group(), ruled);
    if (std::ranges::count(work.claim_hashes(), claim_value_hash(rule.claim_value())) > 0)
      insert_group_id(rule.group(), wanted);
  }
  const std::string key = shard::claimed_groups_key(shard_of(account.id, call.shards()), account.id);
  const std::string stored = co_await get_row(call, key);
  GroupIds claimed = group_ids_in(decode<records::Record>(stored).group_work());
  GroupIds changed;
  std::ranges::set_symmetric_difference(claimed, wanted, std::inserter(changed, changed.end()));
  const std::vector<ConversationId> order = from_a_random_group(call, changed);
  for (const ConversationId& id : order) {
    if (wanted.contains(id)) {
      const std::vector<UserId> joined = co_await join_automatically(call, std::span(&account, 1), id, "claim");
      if (joined.empty()) continue;
      claimed.insert(id);
    } else {
      if (ruled.contains(id)) {
        const bool has_left = co_await leave_automatically(call, account, id, "no longer has the claim");
        if (!has_left) continue;
      }
      claimed.erase(id);
    }
    records::Record record;
    for (const ConversationId& group : claimed) record.mutable_group_work()->add_groups(group.str());
    co_await call.ask(write_record(key, record.SerializeAsString()));
  }
}

// ----------------------------------------------------------------------------------------------------------
// offboarding

// The index also lists the groups that the user has left, and it outlives the account.
Task<GroupIds> groups_in_index(Call& call, UserId user) {
  std::string prefix = keys::index(shard_of(user, call.shards()), user, ConversationId());
  prefix.resize(prefix.size() - sizeof(ConversationId));
  Scan scan(prefix, 256);
  scan.skip_to(prefix + first_group_byte);
  GroupIds groups;
  while (!scan.is_done()) {
    const peer::ApiRows page = co_await scan.next(call);
    for (const peer::StateRow& row : page.rows()) insert_group_id(row.key().substr(prefix.size()), groups);
  }
  co_return groups;
}

// The grants already admit nobody while their issuer is inactive. Ending them keeps it so after a restoration.
Task<> end_group_grants(Call& call, const ManagedGroupRow& group, UserId issuer, std::int64_t changed_ms) {
  // After the group's row, so that a grant from after a restoration is not taken for that of a suspended user.
  const StoredAccount account = co_await find_account(call, issuer);
  const bool is_active = account.id && !account.row.security().is_suspended();
  const std::int64_t until_ms = is_active ? changed_ms : std::numeric_limits<std::int64_t>::max();
  const std::string name = account.id ? account.row.handle() : absl::StrCat("the deleted user ", issuer.value());
  ServerChange ending;
  ending.action = "group.revoke";
  ending.departed = issuer;
  for (const state::Link& link : group.row.links()) {
    if (UserId(link.by()) != issuer || link.time_ms() > until_ms) continue;
    ending.change.mutable_revoke_link()->set_secret_hash(link.secret_hash());
    ending.detail = "a link of " + name;
    co_await commit_server_change(call, group.id, ending);
  }
  for (const state::GroupInvitation& invitation : group.row.invitations()) {
    if (UserId(invitation.by()) != issuer || invitation.time_ms() > until_ms) continue;
    ending.change.mutable_remove()->set_user(invitation.user());
    ending.detail = "an invitation from " + name;
    co_await commit_server_change(call, group.id, ending);
  }
}

// A restored user may be the first who can inherit a group from a suspended owner.
Task<> review_groups(Call& call, UserId user, const records::GroupWork& work) {
  const GroupIds groups = co_await groups_in_index(call, user);
  const std::vector<ConversationId> order = from_a_random_group(call, groups);
  for (const ConversationId& id : order) {
    const ManagedGroupRow group = co_await read_managed_group(call, id);
    co_await end_group_grants(call, group, user, work.time_ms());
    if (shard::find_member(group.row, user) == nullptr) continue;
    co_await request_passive_check(call, id);
    co_await replace_suspended_owner(call, id);
  }
}

Task<> do_group_work_of_kind(Call& call, const StoredAccount& account, shard::GroupWorkKind kind,
                             const records::GroupWork& work) {
  CHASQUI_ASSERT(account.id, "a deleted account joins nothing");
  if (kind == shard::GroupWorkKind::Defaults) co_await join_default_groups(call, account);
  if (kind == shard::GroupWorkKind::Claims) co_await follow_claims(call, account, work);
  if (kind != shard::GroupWorkKind::Invitation) co_return;
  const GroupIds groups = group_ids_in(work);
  co_await join_as_new_account(call, account, groups, "invitation");
}

}  // namespace

Task<> do_group_work(Call& call, UserId user) {
  call.caller.id = server_user;  // the actor of the audit entries
  call.caller.row.set_handle(server_handle);
  const ShardId home = shard_of(user, call.shards());
  // A request that has found the account active just before a suspension can still make it an owner. It needs at most
  // two deadlines, so the groups are reviewed once more after that time.
  const Duration settling = limit_ms(2 * call.limits().deadline_ms_max + 1'000);
  std::string reviewed;
  MonoTime settled;
  for (;;) {
    Scan scan(shard::queue_prefix(home, shard::Job::GroupWork, user), 16);
    const peer::ApiRows page = co_await scan.next(call);
    if (page.rows().empty()) co_return;
    const StoredAccount account = co_await find_account(call, user);
    bool is_settling = false;
    for (const peer::StateRow& row : page.rows()) {
      const auto kind = static_cast<shard::GroupWorkKind>(row.key().back());
      const records::GroupWork work = decode<records::Record>(row.value()).group_work();
      if (kind == shard::GroupWorkKind::Review) {
        if (std::exchange(reviewed, row.value()) != row.value()) settled = call.now().mono + settling;
        is_settling = account.row.security().is_suspended() && call.now().mono < settled;
        co_await review_groups(call, user, work);
        if (is_settling) continue;
      } else if (account.id) {
        co_await do_group_work_of_kind(call, account, kind, work);
      }
      Query removal = write_record(row.key(), "", &row.value());
      if (!account.id) add_write(removal, shard::claimed_groups_key(home, user), "");
      co_await try_commit(call, std::move(removal));
    }
    if (is_settling) co_await call.sleep_until_woken(settled);
  }
}

}  // namespace chasqui::api
