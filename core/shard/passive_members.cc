#include "core/shard/passive_members.h"

#include <utility>

#include "core/base/check.h"
#include "core/shard/effects.h"
#include "core/shard/jobs.h"
#include "core/shard/records.h"

namespace chasqui::shard {

std::string passive_work_key(ShardId shard, const ConversationId& group, Seq joined) {
  CHASQUI_ASSERT(group.is_group(), "a direct conversation waits for its other member");
  return queue_prefix(shard, Job::PassiveMembers) + group.str() + big_endian_64(joined.value());
}

std::string passive_survey_key(ShardId shard) {
  return record_key(shard, Table::Work, "passive-survey");
}

void add_passive_work(std::string key, Effects& effects) {
  records::Record record;
  record.set_marker(true);
  effects.put(std::move(key), serialize(record));
  effects.consequences.emplace_back(WorkQueued{{Job::PassiveMembers}});
}

bool is_passive(const state::Account* account) {
  return account == nullptr || account->security().is_bot() || account->security().is_suspended();
}

std::vector<std::uint64_t> passive_users(const state::Group& group) {
  std::vector<std::uint64_t> users;
  for (const state::Member& member : group.members()) {
    if (member.is_passive()) users.push_back(member.user());
  }
  return users;
}

}  // namespace chasqui::shard
