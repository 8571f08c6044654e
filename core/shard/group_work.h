// The work on groups that follows from a change to an account. The groups are on other shards, so the command that
// changes the account stores a record, and a job of the shard's leader works it off (core/api/groups/group_work.cc).
//
// A user has at most one record of each kind, and a new request replaces it. The job removes a record only if it is
// unchanged. `apply` stores none below feature level 12.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "core/base/ids.h"
#include "proto/records.pb.h"
#include "proto/state.pb.h"

namespace chasqui::shard {

class ShardView;
struct Effects;

// In the order in which the job does them.
enum class GroupWorkKind : char {
  Review = 'a',      // the account was suspended, restored or deleted
  Defaults = 'd',    // the account is new, and joins the default groups
  Invitation = 'i',  // the account is new, and joins the groups of its invitation
  Claims = 's',      // the user has logged in with single sign-on
};

[[nodiscard]] std::string group_work_key(ShardId shard, UserId user, GroupWorkKind kind);
// Lists the groups that the user is in because of a claim.
[[nodiscard]] std::string claimed_groups_key(ShardId shard, UserId user);

// The default groups and the groups that follow a claim, in shard 0.
[[nodiscard]] std::string group_rules_key();
// Every shard gets this marker before the first rule is stored. Without it, new accounts and logins cause no work.
[[nodiscard]] std::string group_rules_marker_key(ShardId shard);

// A group of a SCIM client, and the work that a change of it queues. Both are in shard 0.
[[nodiscard]] std::string scim_group_key(std::string_view group);
[[nodiscard]] std::string scim_group_work_key(std::string_view group);

// The work that follows if an account's row changes from `before` to `after`. Null means that there is no account.
[[nodiscard]] std::optional<GroupWorkKind> group_work_after(const ShardView& view, const state::Account* before,
                                                            const state::Account* after);
void add_group_work(const ShardView& view, UserId user, GroupWorkKind kind, Effects& effects,
                    const records::GroupWork& details = {});

// Whether the account is a person who can log in and manage a group. Embedded accounts are guests of an application.
[[nodiscard]] bool may_inherit(const state::Account& account);

}  // namespace chasqui::shard
