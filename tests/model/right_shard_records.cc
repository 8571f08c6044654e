// The expected responses and rows of administration: transactions, sends with a key, pending work and pushes.
#include <algorithm>

#include "core/base/levels.h"
#include "core/shard/group_work.h"
#include "core/shard/records.h"
#include "tests/model/right_shard.h"

namespace chasqui::model {

std::optional<shard::Refused> RightShard::overtaken(const log::Command& command) {
  const client::Code code =
      model_.accounts().overtaken(std::get<sim::LoggedAccount>(logged(command).commands.at(0)), level());
  return code == client::OK ? std::nullopt : std::optional(refused(code));
}

std::optional<shard::Refused> RightShard::refuse_access_entry(const log::Command& command) const {
  if (!command.has_access_entry() || level() < levels::grants) return std::nullopt;
  const log::RecordWrite& entry = command.access_entry();
  records::Record record;
  if (!entry.key().starts_with(shard::record_key(here, shard::Table::AccessLog, "")) ||
      !record.ParseFromString(entry.value()) || !record.has_audit())
    return refused(client::INVALID_ARGUMENT);
  const auto stored = model_.records().find(entry.key());
  if (stored != model_.records().end() && stored->second != entry.value()) return refused(client::PERMISSION_DENIED);
  return std::nullopt;
}

shard::Reply RightShard::send_with_key(const log::Command& command) {
  const log::Send& said = command.send();
  const ConversationId id = ConversationId::parse(said.conversation()).value();
  const bool is_new = !model_.records().contains(shard::record_key(here, shard::Table::Requests, said.key().id()));
  const bool is_valid =
      level() >= levels::administration && (!said.key().by_moderator() || said.about_kind() == client::About::DELETION);
  if (is_new && is_valid && id.has_direct_member(UserId(said.sender()))) tried_with_key_.insert(id);
  go_on(command);
  const sim::Model::Answer& result = model_.last_result();
  if (result.code != client::OK) return refused(result.code);
  if (!result.is_replay) owe_event(id, result.seq);
  return shard::Accepted{result.seq, result.time, result.is_replay};
}

shard::Reply RightShard::transaction(const log::Command& command) {
  const std::uint64_t user = command.transaction().account().user();
  const bool existed = has_account(user);
  go_on(command);
  if (existed && !has_account(user)) add_departure(UserId(user));
  if (model_.last_result().code != client::OK) return refused(model_.last_result().code);
  return shard::Done{};
}

void RightShard::add_departure(UserId user) {
  pending_.try_emplace(shard::pending_key(here, user, ""));
}

std::map<UserId, bool> RightShard::suspensions() const {
  std::map<UserId, bool> all;
  for (const auto& [user, account] : model_.accounts().all()) all[user] = account.security.is_suspended();
  return all;
}

// The groups of an account are reviewed after it is suspended, restored or deleted.
void RightShard::add_review(UserId user) {
  if (level() < levels::organizations) return;
  reviews_[user].set_version(index_.value());
  reviews_[user].set_time_ms(time_.ms);
}

// records.proto, Pending: "A bot's events in (done, head] await delivery, or a deleted user has yet to leave the
// group."
void RightShard::add_work(const sim::LoggedNotice& notice) {
  const sim::AccountsModel::Account* account = model_.accounts().find(notice.user);
  const bool must_leave = model_.accounts().departed().contains(notice.user) && notice.conversation.is_group();
  const Seq known = model_.index_entry(notice.user, notice.conversation).head;
  if (!known && notice.head && notice.conversation.is_group() && account != nullptr && account->security.is_suspended())
    add_review(notice.user);
  const bool polls = level() >= levels::organizations && account != nullptr && account->polls_for_events();
  if (notice.head <= known || !(account != nullptr ? polls || account->has_active_webhook() : must_leave)) return;
  const auto [work, is_new] = pending_.try_emplace(shard::pending_key(here, notice.user, notice.conversation.bytes()));
  if (is_new || work->second.is_for_polling() != polls) {
    work->second.Clear();
    work->second.set_done(known.value());
    work->second.set_is_for_polling(polls);
  }
  work->second.set_head(std::max(work->second.head(), notice.head.value()));
}

void RightShard::finish_work(const log::FinishWork& finished) {
  const auto work = pending_.find(shard::pending_key(here, UserId(finished.user()), finished.conversation()));
  if (work == pending_.end()) return;
  work->second.set_done(std::max(work->second.done(), finished.done()));
  if (work->second.done() >= work->second.head()) pending_.erase(work);
}

shard::Reply RightShard::set_push(const log::Command& command) {
  if (level() < levels::push) return refused(client::UNAVAILABLE);
  if (!model_.accounts().stands(UserId(command.set_push().user()), DeviceId(command.set_push().device())))
    return refused(client::NOT_FOUND);
  go_on(command);
  return shard::Done{};
}

std::map<std::string, std::string> RightShard::record_rows() const {
  std::map<std::string, std::string> rows = model_.records();
  rows.merge(pushes_.rows(here));
  records::Record record;
  for (const auto& [key, work] : pending_) {
    *record.mutable_pending() = work;
    rows[key] = record.SerializeAsString();
  }
  for (const auto& [user, work] : reviews_) {
    *record.mutable_group_work() = work;
    rows[shard::group_work_key(here, user, shard::GroupWorkKind::Review)] = record.SerializeAsString();
  }
  for (const auto& [key, index] : leaver_work_) {
    record.set_leaver_index(index.value());
    rows[key] = record.SerializeAsString();
  }
  record.set_marker(true);
  for (const std::string& key : passive_work_) rows[key] = record.SerializeAsString();
  for (const auto& [user, was_suspended] : model_.accounts().departed()) {
    record.set_was_suspended(was_suspended);
    rows[shard::deleted_key(here, user)] = record.SerializeAsString();
  }
  const auto flag = [&](const std::string& name) {
    rows[shard::record_key(here, shard::Table::Flags, name)] = record.SerializeAsString();
  };
  for (const auto& [user, account] : model_.accounts().all()) {
    record.set_user(user.value());
    if (account.security.is_admin()) flag('a' + account.handle);
    if (account.security.is_bot()) flag('b' + account.handle);
    if (account.security.is_suspended()) flag('s' + account.handle);
    if (const state::Scim& scim = account.security.scim(); scim.bot() != 0 && !scim.is_deleted())
      flag('p' + shard::big_endian_64(scim.bot()) + account.handle);
  }
  return rows;
}

}  // namespace chasqui::model
