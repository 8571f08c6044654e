// Lets a group's ticks ignore its *passive* members: bots, and suspended and deleted users
// (docs/decisions/0078-passive-members.md).
//
// The accounts are on other shards. Whatever can change a flag therefore stores a record in the group's shard, and one
// job of that shard reads the accounts and sets the flags (core/api/groups/passive_members.cc).
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "core/base/ids.h"
#include "proto/state.pb.h"

namespace chasqui::shard {

class ShardView;
struct Effects;

// The work of checking the members who joined with the event `joined`, or all members if that is 0.
[[nodiscard]] std::string passive_work_key(ShardId shard, const ConversationId& group, Seq joined = {});
// The work of checking every group of the shard, after an upgrade or a restore.
[[nodiscard]] std::string passive_survey_key(ShardId shard);
void add_passive_work(std::string key, Effects& effects);

// Null means that the account does not exist.
[[nodiscard]] bool is_passive(const state::Account* account);
[[nodiscard]] std::vector<std::uint64_t> passive_users(const state::Group& group);  // ascending

}  // namespace chasqui::shard
