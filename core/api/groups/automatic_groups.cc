// The rules by which accounts join groups automatically, and their routes. group_work.cc applies the rules.
#include "core/api/groups/automatic_groups.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "core/api/commit.h"
#include "core/api/groups/managed_groups.h"
#include "core/api/handlers.h"
#include "core/api/rows.h"
#include "core/base/bounds.h"
#include "core/base/check.h"
#include "core/base/digest.h"
#include "core/base/levels.h"
#include "core/shard/group_work.h"

namespace chasqui::api {
namespace {

// What is absent stays.
struct GroupRuleEdit {
  std::optional<bool> is_default;
  std::optional<std::string> claim_value;
  const char* action = "";
  std::string detail;
};

// The shards outside cell 0 begin with the marker.
Task<> mark_shards_for_group_rules(Call& call) {
  records::Record marker;
  marker.set_marker(true);
  std::vector<Query> writes;
  writes.reserve(call.shards().value);
  for (std::uint32_t shard = 0; shard < call.shards().value; ++shard)
    writes.push_back(write_record(shard::group_rules_marker_key(ShardId(shard)), marker.SerializeAsString()));
  co_await call.ask_all(std::move(writes));
}

// The rule of a deleted group has no effect. It is dropped when its place is needed.
Task<> drop_rules_of_deleted_groups(Call& call, records::GroupRules& rules) {
  for (int i = rules.rules_size() - 1; i >= 0; --i) {
    const ConversationId id = ConversationId::parse(rules.rules(i).group()).value_or(ConversationId());
    const ManagedGroupRow group = co_await read_managed_group(call, id);
    if (!group.exists()) rules.mutable_rules()->DeleteSubrange(i, 1);
  }
}

void apply_group_rule_edit(const GroupRuleEdit& edit, const ConversationId& group, records::GroupRules& rules) {
  records::GroupRules::Rule rule;
  const auto known = std::ranges::find(rules.rules(), group.str(), &records::GroupRules::Rule::group);
  if (known != rules.rules().end()) {
    rule = *known;
    rules.mutable_rules()->erase(known);
  }
  rule.set_group(group.str());
  if (edit.is_default) rule.set_is_default(*edit.is_default);
  if (edit.claim_value) rule.set_claim_value(*edit.claim_value);
  if (rule.is_default() || !rule.claim_value().empty()) *rules.add_rules() = std::move(rule);
}

Task<> edit_group_rule(Call& call, const std::string& name, const GroupRuleEdit& edit) {
  constexpr int rounds_max = 8;
  co_await require_group_management(call);
  const ManagedGroupRow group = co_await resolve_managed_group(call, name);
  const bool admits = edit.is_default.value_or(false) || !edit.claim_value.value_or("").empty();
  if (admits) co_await mark_shards_for_group_rules(call);
  for (int round = 0; round < rounds_max; ++round) {
    const std::string stored = co_await get_row(call, shard::group_rules_key());
    auto record = decode<records::Record>(stored);
    records::GroupRules& rules = *record.mutable_group_rules();
    apply_group_rule_edit(edit, group.id, rules);
    if (std::cmp_greater(rules.rules_size(), bounds::automatic_groups_max))
      co_await drop_rules_of_deleted_groups(call, rules);
    if (std::cmp_greater(rules.rules_size(), bounds::automatic_groups_max)) {
      co_await call.fail(client::FAILED_PRECONDITION,
                         absl::StrCat(bounds::automatic_groups_max,
                                      " groups are default groups or follow a claim, which is the limit: unset one"));
    }
    Query query = write_record(shard::group_rules_key(), record.SerializeAsString(), &stored);
    add_audit(call, query, edit.action, group.id.hex(), edit.detail);
    const bool is_written = co_await try_commit(call, std::move(query));
    if (is_written) co_return;
  }
  co_await call.fail(client::ABORTED, "other requests keep changing the automatic groups: try again");
}

Task<> edit_default_group(Call& call, const std::string& name, bool is_default) {
  GroupRuleEdit edit;
  edit.is_default = is_default;
  edit.action = "group.default";
  edit.detail = is_default ? "on" : "off";
  co_await edit_group_rule(call, name, edit);
}

// An empty value ends the rule.
Task<> edit_group_claim(Call& call, const std::string& name, std::string value) {
  GroupRuleEdit edit;
  edit.action = "group.claim";
  edit.detail = value.empty() ? std::string("off") : "follows " + value;
  edit.claim_value = std::move(value);
  co_await edit_group_rule(call, name, edit);
}

}  // namespace

Task<> set_default_group(Call& call, const ManagedGroupRequest& request, Empty&) {
  return edit_default_group(call, request.conversation(), true);
}

Task<> unset_default_group(Call& call, const ManagedGroupRequest& request, Empty&) {
  return edit_default_group(call, request.conversation(), false);
}

Task<> set_group_claim(Call& call, const GroupClaimRequest& request, Empty&) {
  co_await require_sso(call);
  if (!call.policy().sso_has_groups_claim) {
    co_await call.fail(
        client::FAILED_PRECONDITION,
        "oidc.groups_claim is not set: the operator must set it to the claim that lists a user's groups");
  }
  std::string value(absl::StripAsciiWhitespace(request.value()));
  if (value.empty() || value.size() > 255)
    co_await call.invalid(absl::StrCat("value has ", value.size(), " bytes, but it must have 1 to 255"));
  co_await edit_group_claim(call, request.conversation(), std::move(value));
}

Task<> unset_group_claim(Call& call, const ManagedGroupRequest& request, Empty&) {
  return edit_group_claim(call, request.conversation(), "");
}

std::uint64_t claim_value_hash(const std::string& value) {
  return first_8(secret_hash(value));
}

Task<> queue_claimed_groups(Call& call, const StoredAccount& account, const ExternalResponse& claims) {
  CHASQUI_ASSERT(account.id, "only an existing account has groups");
  if (!claims.are_groups_known() || account.row.security().is_suspended()) co_return;
  const ShardId home = shard_of(account.id, call.shards());
  const std::string marker = co_await get_row(call, shard::group_rules_marker_key(home));
  if (marker.empty()) co_return;
  records::Record record;
  records::GroupWork& work = *record.mutable_group_work();
  work.set_version(call.random().next_64());
  for (const std::string& value : claims.groups()) work.add_claim_hashes(claim_value_hash(value));
  const std::string key = shard::group_work_key(home, account.id, shard::GroupWorkKind::Claims);
  co_await call.ask(write_record(key, record.SerializeAsString()));
}

Task<> await_automatic_groups(Call& call, UserId user) {
  if (call.context.level < levels::organizations) co_return;
  const ShardId home = shard_of(user, call.shards());
  std::vector<std::string> wanted;
  wanted.push_back(shard::group_work_key(home, user, shard::GroupWorkKind::Defaults));
  wanted.push_back(shard::group_work_key(home, user, shard::GroupWorkKind::Invitation));
  wanted.push_back(shard::group_work_key(home, user, shard::GroupWorkKind::Claims));
  const MonoTime deadline = call.now().mono + seconds(1);
  while (call.now().mono < deadline) {
    const RowMap pending = co_await get_rows(call, wanted, true);
    if (pending.empty()) co_return;
    co_await call.sleep(20);
  }
}

}  // namespace chasqui::api
