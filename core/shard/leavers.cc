#include "core/shard/leavers.h"

#include <utility>

#include "core/base/check.h"
#include "core/shard/access.h"
#include "core/shard/direct.h"
#include "core/shard/records.h"

namespace chasqui::shard {

Refused recipient_deleted() {
  return refused_for(client::ErrorDetails::ACCOUNT_DELETED, client::NOT_FOUND,
                     "the recipient's account has been deleted, so nothing was sent: write to someone else");
}

std::string leaver_work_key(ShardId shard, UserId user, std::string_view conversation) {
  return record_key(shard, Table::Leavers, 'u' + big_endian_64(user.value()).append(conversation));
}

std::string leaver_survey_key(ShardId shard) {
  return record_key(shard, Table::Leavers, "survey");
}

bool becomes_leaver(const state::Account* before, const state::Account* after) {
  if (before == nullptr) return false;
  return after == nullptr || (after->security().is_suspended() && !before->security().is_suspended());
}

void add_leaver_work(const ShardView& view, std::string key, Effects& effects) {
  CHASQUI_ASSERT(effects.level.value_or(view.level()) >= levels::organizations, "older replicas keep no such work");
  records::Record record;
  record.set_leaver_index(view.index().value());
  effects.put(std::move(key), serialize(record));
  effects.consequences.emplace_back(WorkQueued{{Job::Leavers}});
}

std::uint64_t recipient_flag(const state::Header* header, const ConversationId& conversation, UserId sender) {
  if (header == nullptr || conversation.is_group()) return 0;
  return member(header, conversation, conversation.other_than(sender))->leaver_flag();
}

// A flag that was set after the question belongs to a later suspension, which the answer may not know.
void learn_status(const ShardView& view, const log::KnownGate& answer, state::DirectMember& member) {
  if (view.level() < levels::organizations) return;
  if (answer.status() == log::ACCOUNT_ACTIVE) {
    if (member.leaver_flag() == answer.leaver_flag()) member.clear_leaver_flag();
  } else if (member.leaver_flag() == 0) {
    member.set_leaver_flag(view.index().value());
  }
}

}  // namespace chasqui::shard
