// The job that flags the passive members of a shard's groups (core/shard/passive_members.h).
//
// Only this job sets flags, and it reads a record before the accounts. It removes the record after the flags are set,
// and only if nobody has written it again. The last flag that is set therefore follows the account's last change.
#include "core/api/groups/passive_members.h"

#include <algorithm>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/api/entry_points.h"
#include "core/api/rows.h"
#include "core/api/users.h"
#include "core/base/check.h"
#include "core/base/digest.h"
#include "core/base/levels.h"
#include "core/shard/passive_members.h"

namespace chasqui::api {
namespace {

constexpr std::uint32_t groups_per_round = 64;

std::string new_passive_request(const Call& call) {
  records::Record record;
  record.set_nonce(call.random().next_64());
  return record.SerializeAsString();
}

struct FlagUpdate {
  log::FlagPassive command;
  bool is_complete = true;  // false: the record must stay
};

// The end of a suspension reaches only the groups in the user's index. Until that lists the group, the job keeps
// looking.
Task<bool> do_indexes_list(Call& call, ConversationId id, std::vector<UserId> users) {
  std::vector<std::string> entries;
  entries.reserve(users.size());
  for (const UserId user : users) entries.push_back(keys::index(shard_of(user, call.shards()), user, id));
  const RowMap rows = co_await get_rows(call, entries, true);
  co_return rows.size() == entries.size();
}

// `down` collects the shards that do not respond, so that each delays a round only once.
Task<FlagUpdate> compare_with_accounts(Call& call, ConversationId id, Seq joined, std::set<ShardId>& down) {
  const std::string row = co_await get_row(call, keys::group(shard_of(id, call.shards()), id));
  const auto group = decode<state::Group>(row);
  std::vector<const state::Member*> members;
  std::vector<std::string> wanted;
  for (const state::Member& member : group.members()) {
    if (joined && Seq(member.intervals().rbegin()->joined()) != joined) continue;
    members.push_back(&member);
    const UserId user(member.user());
    if (!down.contains(shard_of(user, call.shards()))) wanted.push_back(account_key(call, user));
  }
  const RowMap accounts = co_await get_rows(call, wanted, true, &down);

  FlagUpdate update;
  update.command.set_conversation(id.str());
  std::vector<UserId> suspended;
  for (const state::Member* member : members) {
    const UserId user(member->user());
    if (down.contains(shard_of(user, call.shards()))) {
      update.is_complete = false;
      continue;
    }
    const auto found = accounts.find(account_key(call, user));
    const auto account = decode<state::Account>(found == accounts.end() ? std::string() : found->second);
    if (account.security().is_suspended()) suspended.push_back(user);
    const bool is_passive = shard::is_passive(found == accounts.end() ? nullptr : &account);
    if (is_passive == member->is_passive()) continue;
    is_passive ? update.command.add_passive(user.value()) : update.command.add_active(user.value());
  }
  const bool are_listed = co_await do_indexes_list(call, id, suspended);
  // The account was read first, so its suspension may have ended before the index got the entry.
  std::vector<std::string> again;
  again.reserve(suspended.size());
  for (const UserId user : suspended) again.push_back(account_key(call, user));
  const RowMap later = co_await get_rows(call, again, true);
  const auto is_suspended = [](const auto& one) {
    return decode<state::Account>(one.second).security().is_suspended();
  };
  update.is_complete =
      update.is_complete && are_listed && std::ranges::count_if(later, is_suspended) == std::ssize(suspended);
  co_return update;
}

// Returns false if some work remains.
Task<bool> work_off_page(Call& call, ShardId shard, const peer::ApiRows& page, std::set<ShardId>& down) {
  const std::size_t prefix_bytes = shard::queue_prefix(shard, shard::Job::PassiveMembers).size();
  std::vector<Query> removals;
  for (const peer::StateRow& row : page.rows()) {
    const std::string name = row.key().substr(prefix_bytes);
    const auto id = ConversationId::parse(name.substr(0, sizeof(ConversationId)));
    FlagUpdate update;
    if (id && name.size() == sizeof(ConversationId) + sizeof(std::uint64_t)) {
      const Seq joined(first_8(name.substr(sizeof(ConversationId))));
      FlagUpdate compared = co_await compare_with_accounts(call, *id, joined, down);
      update = std::move(compared);
    }
    if (update.is_complete) removals.push_back(write_record(row.key(), "", &row.value()));
    if (update.command.passive().empty() && update.command.active().empty()) continue;
    Query query(shard);
    *query.body.mutable_command()->mutable_flag_passive() = std::move(update.command);
    co_await call.ask(std::move(query));
  }
  const bool is_complete = std::ssize(removals) == page.rows_size();
  const std::vector<Result> results = co_await call.try_ask_all(std::move(removals));
  co_return is_complete&& std::ranges::all_of(results, &Result::ok);
}

Task<bool> work_off_queue(Call& call, ShardId shard) {
  std::set<ShardId> down;
  bool is_complete = true;
  for (Scan scan(shard::queue_prefix(shard, shard::Job::PassiveMembers), groups_per_round); !scan.is_done();) {
    const peer::ApiRows page = co_await scan.next(call);
    const bool is_done = co_await work_off_page(call, shard, page, down);
    is_complete = is_complete && is_done;
  }
  co_return is_complete;
}

// Queues the shard's next groups. Returns false if there is no survey.
Task<bool> advance_passive_survey(Call& call, ShardId shard) {
  const std::string key = shard::passive_survey_key(shard);
  const std::string stored = co_await get_row(call, key);
  if (stored.empty()) co_return false;
  auto record = decode<records::Record>(stored);
  const std::string prefix = keys::conversations_begin(shard);
  Scan scan(prefix, 1);
  scan.skip_to(std::max(prefix + first_group_byte, record.surveyed_to()));
  Query transaction(shard);
  for (std::uint32_t count = 0; !scan.is_done() && count < groups_per_round; ++count) {
    const peer::ApiRows page = co_await scan.next(call);
    const auto found = page.rows().empty() ? std::nullopt : keys::parse(page.rows(0).key());
    if (!found) continue;
    scan.skip_to(keys::prefix_end(prefix + found->conversation.str()));
    add_write(transaction, shard::passive_work_key(shard, found->conversation), new_passive_request(call));
  }
  CHASQUI_ASSERT(scan.is_done() || scan.position() > record.surveyed_to(), "a survey that continues has advanced");
  record.set_surveyed_to(scan.position());
  add_write(transaction, key, scan.is_done() ? std::string() : record.SerializeAsString());
  co_await call.ask(std::move(transaction));
  co_return true;
}

}  // namespace

// Below the level, the survey that follows the upgrade will see the change.
Task<> request_passive_check(Call& call, ConversationId group) {
  const ShardId shard = shard_of(group, call.shards());
  const std::string numbers = co_await get_row(call, keys::numbers(shard));
  if (decode<state::Shard>(numbers).feature_level() < levels::passive_members) co_return;
  co_await call.ask(write_record(shard::passive_work_key(shard, group), new_passive_request(call)));
}

Task<> flag_passive_members(Call& call, ShardId shard) {
  for (;;) {
    const bool is_complete = co_await work_off_queue(call, shard);
    if (!is_complete) {
      co_await call.sleep_until_woken(call.now().mono + seconds(1));
      continue;
    }
    const bool has_advanced = co_await advance_passive_survey(call, shard);
    if (!has_advanced) co_return;
    co_await call.sleep(20);
  }
}

}  // namespace chasqui::api
