#include "core/shard/group_work.h"

#include <cstdint>

#include "core/base/check.h"
#include "core/base/levels.h"
#include "core/shard/access.h"
#include "core/shard/effects.h"
#include "core/shard/jobs.h"
#include "core/shard/records.h"
#include "core/shard/view.h"

namespace chasqui::shard {

std::string group_work_key(ShardId shard, UserId user, GroupWorkKind kind) {
  return queue_prefix(shard, Job::GroupWork, user) + static_cast<char>(kind);
}

std::string claimed_groups_key(ShardId shard, UserId user) {
  return record_key(shard, Table::GroupWork, 'c' + big_endian_64(user.value()));
}

std::string group_rules_key() {
  return record_key(ShardId(0), Table::GroupRules, "rules");
}

std::string scim_group_key(std::string_view group) {
  return record_key(ShardId(0), Table::GroupRules, "scim/").append(group);
}

std::string scim_group_work_key(std::string_view group) {
  return queue_prefix(ShardId(0), Job::ScimGroups).append(group);
}

std::string group_rules_marker_key(ShardId shard) {
  return record_key(shard, Table::GroupRules, "marker");
}

std::optional<GroupWorkKind> group_work_after(const ShardView& view, const state::Account* before,
                                              const state::Account* after) {
  if (view.level() < levels::organizations) return std::nullopt;
  if (before != nullptr) {
    const bool has_changed = after == nullptr || before->security().is_suspended() != after->security().is_suspended();
    return has_changed ? std::optional(GroupWorkKind::Review) : std::nullopt;
  }
  if (after == nullptr || after->security().is_bot() || is_embedded(*after)) return std::nullopt;
  if (view.record(group_rules_marker_key(view.shard())) == nullptr) return std::nullopt;
  return GroupWorkKind::Defaults;
}

void add_group_work(const ShardView& view, UserId user, GroupWorkKind kind, Effects& effects,
                    const records::GroupWork& details) {
  if (view.level() < levels::organizations) return;
  CHASQUI_ASSERT(is_valid(user), "only an account has work");
  records::Record record;
  *record.mutable_group_work() = details;
  record.mutable_group_work()->set_version(view.index().value());
  record.mutable_group_work()->set_time_ms(view.time().ms);
  effects.put(group_work_key(view.shard(), user, kind), serialize(record));
  effects.consequences.emplace_back(WorkQueued{{Job::GroupWork, user}});
}

bool may_inherit(const state::Account& account) {
  return !account.security().is_bot() && !account.security().is_suspended() && !is_embedded(account);
}

}  // namespace chasqui::shard
