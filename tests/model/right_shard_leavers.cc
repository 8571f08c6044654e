// The expected responses and rows for leavers and passive members (core/shard/leavers.h, passive_members.h).
#include "core/base/levels.h"
#include "core/shard/leavers.h"
#include "core/shard/passive_members.h"
#include "tests/model/right_shard.h"

namespace chasqui::model {

shard::Reply RightShard::flag_leaver(const log::Command& command) {
  if (level() < levels::organizations) return refused(client::UNAVAILABLE);
  const auto id = ConversationId::parse(command.flag_leaver().conversation());
  if (!id || id->is_with_oneself() || !id->has_direct_member(UserId(command.flag_leaver().user())))
    return refused(client::INVALID_ARGUMENT);
  go_on(command);
  return shard::Done{};
}

shard::Reply RightShard::flag_passive(const log::Command& command) {
  if (level() < levels::passive_members) return refused(client::UNAVAILABLE);
  const auto id = ConversationId::parse(command.flag_passive().conversation());
  if (!id || !id->is_group()) return refused(client::INVALID_ARGUMENT);
  go_on(command);
  return shard::Done{};
}

void RightShard::add_passive_work(const ConversationId& id, Seq seq) {
  const sim::GroupModel* group = model_.group(id);
  if (group == nullptr || level() < levels::passive_members) return;
  for (const UserId user : group->who_knew()) {
    if (group->is_member(user) && group->joined(user) == seq)
      passive_work_.insert(shard::passive_work_key(here, id, seq));
  }
}

void RightShard::add_leaver_work(const std::map<UserId, bool>& suspended_before) {
  if (level() < levels::organizations) return;
  for (const auto& [user, was_suspended] : suspended_before) {
    const sim::AccountsModel::Account* account = model_.accounts().find(user);
    if (account == nullptr || (account->security.is_suspended() && !was_suspended))
      leaver_work_[shard::leaver_work_key(here, user)] = index_;
  }
}

void RightShard::add_leaver_work(const sim::LoggedNotice& notice) {
  const sim::AccountsModel::Account* account = model_.accounts().find(notice.user);
  const bool is_leaver =
      account != nullptr ? account->security.is_suspended() : model_.accounts().departed().contains(notice.user);
  const bool is_new = notice.head && !model_.index_entry(notice.user, notice.conversation).head;
  if (level() >= levels::organizations && is_leaver && is_new && !notice.conversation.is_group())
    leaver_work_[shard::leaver_work_key(here, notice.user, notice.conversation.bytes())] = index_;
}

void RightShard::add_survey(std::uint32_t next_level) {
  if (level() >= levels::accounts && level() < levels::organizations && next_level >= levels::organizations)
    leaver_work_[shard::leaver_survey_key(here)] = index_;
  if (level() >= levels::accounts && level() < levels::passive_members && next_level >= levels::passive_members)
    passive_work_.insert(shard::passive_survey_key(here));
}

}  // namespace chasqui::model
