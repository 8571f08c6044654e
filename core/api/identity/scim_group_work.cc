// The job that makes conversations follow their SCIM groups.
//
// As with a claim, only a difference from what the job has applied before changes a membership. So a member whom the
// client has never listed stays unless it is evicted, and one who has left stays out.
#include <algorithm>
#include <iterator>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/api/accounts/display_names.h"
#include "core/api/chat/events.h"
#include "core/api/commit.h"
#include "core/api/entry_points.h"
#include "core/api/groups/automatic_members.h"
#include "core/api/groups/scim_group_records.h"
#include "core/api/users.h"
#include "core/shard/group.h"
#include "core/shard/group_work.h"

namespace chasqui::api {
namespace {

std::string scim_progress_key(ConversationId id) {
  return shard::record_key(ShardId(0), Table::Work, "scim-applied/" + id.str());
}

Task<> store_scim_progress(Call& call, ConversationId id, const records::ScimProgress& progress) {
  records::Record record;
  *record.mutable_scim_progress() = progress;
  co_await call.ask(write_record(scim_progress_key(id), record.SerializeAsString()));
}

// The bot creates and renames its own groups as a member. A refusal means that it has lost that right.
Task<> follow_scim_title(Call& call, const StoredScimGroup& known, records::ScimProgress& progress) {
  if (!known.id.is_group_of(known.client())) co_return;
  const ManagedGroupRow conversation = co_await read_managed_group(call, known.id);
  const std::string title = first_characters(known.group.display_name(), bounds::group_title_points_max);
  client::Payload payload;
  if (awaits_creation(known, conversation)) {
    const StoredAccount bot = co_await find_account(call, known.client());
    if (!bot.id) co_return;
    progress.Clear();  // A restore may have lost an earlier conversation.
    co_await store_scim_progress(call, known.id, progress);
    payload.mutable_change()->mutable_create()->set_title(title);
    payload.mutable_change()->mutable_create()->mutable_permissions()->set_add(client::ADMIN);
  } else {
    if (progress.display_name() == known.group.display_name() || title == conversation.row.title()) co_return;
    payload.mutable_change()->mutable_edit()->set_title(title);
  }
  Query query = send_query(call, known.id, std::move(payload));
  query.body.set_user(known.group.bot());
  query.body.mutable_send_key()->set_by_bot(true);
  const Result result = co_await call.try_ask(std::move(query));
  if (!result.ok() && result.code() != client::PERMISSION_DENIED) co_await call.fail(result.frame.error());
}

Task<> remove_scim_member(Call& call, const StoredScimGroup& known, const StoredAccount& account,
                          records::ScimProgress& progress) {
  if (!account.id) co_return;
  const bool has_left = co_await leave_automatically(call, account, known.id, "is no longer in the SCIM group",
                                                     UserId(known.group.bot()));
  if (!has_left) progress.add_unsettled(account.id.value());
}

Task<> follow_scim_members(Call& call, const StoredScimGroup& known, records::ScimProgress& progress) {
  const auto& wanted = known.group.members();
  std::set<std::uint64_t> unsettled(progress.unsettled().begin(), progress.unsettled().end());
  // The client has taken back a change that an interrupted run may still have in flight, so that must end first.
  const auto is_reversed = [&](std::uint64_t user) {
    return std::ranges::binary_search(wanted, user) != std::ranges::binary_search(progress.members(), user);
  };
  if (std::ranges::any_of(unsettled, is_reversed))
    co_await call.sleep(2 * static_cast<std::int64_t>(call.limits().deadline_ms_max));
  std::ranges::set_symmetric_difference(wanted, progress.members(), std::inserter(unsettled, unsettled.end()));
  unsettled.insert(known.group.evicted().begin(), known.group.evicted().end());
  progress.mutable_unsettled()->Assign(unsettled.begin(), unsettled.end());
  progress.mutable_members()->CopyFrom(wanted);
  // First, so that an interrupted change is undone if the client takes it back.
  if (!unsettled.empty()) co_await store_scim_progress(call, known.id, progress);
  progress.clear_unsettled();
  const std::vector<UserId> users(unsettled.begin(), unsettled.end());
  std::vector<StoredAccount> accounts = co_await find_accounts(call, users);
  const ManagedGroupRow conversation = co_await read_managed_group(call, known.id);
  std::vector<StoredAccount> joining;
  StoredAccount owner;  // is removed last, so that a new member can inherit the group
  for (StoredAccount& account : accounts) {
    if (std::ranges::binary_search(wanted, account.id.value())) {
      joining.push_back(std::move(account));
    } else if (account.id == shard::owner_of(conversation.row)) {
      owner = std::move(account);
    } else {
      co_await remove_scim_member(call, known, account, progress);
    }
  }
  const std::vector<UserId> joined = co_await join_automatically(call, joining, known.id, "SCIM");
  for (const StoredAccount& account : joining) {
    if (!std::ranges::binary_search(joined, account.id)) progress.add_unsettled(account.id.value());
  }
  co_await remove_scim_member(call, known, owner, progress);
}

Task<> follow_scim_group(Call& call, const peer::StateRow& work) {
  const auto id = ConversationId::parse(work.key().substr(shard::scim_group_work_key("").size()));
  const StoredScimGroup known = co_await read_scim_group(call, id.value_or(ConversationId()));
  if (!known.stored.empty()) {
    const std::string row = co_await get_row(call, scim_progress_key(known.id));
    records::ScimProgress progress = decode<records::Record>(row).scim_progress();
    co_await follow_scim_title(call, known, progress);
    progress.set_display_name(known.group.display_name());
    co_await follow_scim_members(call, known, progress);
    co_await store_scim_progress(call, known.id, progress);
  }
  Query finished = write_record(work.key(), "", &work.value());
  if (!known.client()) {
    add_write(finished, shard::scim_group_key(known.id.bytes()), "", &known.stored);
    add_write(finished, scim_progress_key(known.id), "");
  } else if (!known.group.evicted().empty()) {
    records::Record settled;
    (*settled.mutable_scim_group() = known.group).clear_evicted();
    add_write(finished, shard::scim_group_key(known.id.bytes()), settled.SerializeAsString(), &known.stored);
  }
  co_await try_commit(call, std::move(finished));
}

}  // namespace

// It picks groups at random, so that one unavailable shard does not hold up the other groups for long.
Task<> follow_scim_groups(Call& call, ShardId shard) {
  if (shard != ShardId(0)) co_return;
  call.caller.id = server_user;  // the actor of the audit entries
  call.caller.row.set_handle(server_handle);
  for (;;) {
    Scan scan(shard::scim_group_work_key(""), 256);
    const peer::ApiRows page = co_await scan.next(call);
    if (page.rows().empty()) co_return;
    const std::uint64_t chosen = call.random().below(static_cast<std::uint64_t>(page.rows_size()));
    co_await follow_scim_group(call, page.rows(static_cast<int>(chosen)));
  }
}

}  // namespace chasqui::api
