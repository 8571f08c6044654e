// The expected responses and rows for suspended and deleted users (core/shard/leavers.h).
#include "core/base/levels.h"
#include "core/shard/leavers.h"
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
}

}  // namespace chasqui::model
