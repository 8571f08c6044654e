// Works through a user's pending records: it delivers a bot's events to its webhook, or removes a deleted user from
// groups.
//
// Progress is committed after the work, so a new leader may repeat some but skips none. A user has one job, which runs
// a task for each conversation (work_queue.h). That task has one request in flight, which keeps the order.
#include <algorithm>
#include <optional>
#include <tuple>

#include "core/api/bots/bot_events.h"
#include "core/api/bots/work_queue.h"
#include "core/api/chat/events.h"
#include "core/api/entry_points.h"
#include "core/api/handlers.h"
#include "core/api/rows.h"
#include "core/api/users.h"
#include "core/base/check.h"
#include "core/base/digest.h"
#include "core/shard/access.h"
#include "core/shard/group_work.h"

namespace chasqui::api {
namespace {

// Turns the groups in a deleted user's index into pending records.
Task<> list_groups_to_leave(Call& call, UserId user) {
  const ShardId home = shard_of(user, call.shards());
  std::string prefix = keys::index(home, user, ConversationId());
  prefix.resize(prefix.size() - sizeof(ConversationId));
  Scan scan(prefix, 64);
  scan.skip_to(prefix + '\x80');  // group IDs have the top bit set
  records::Record record;
  record.mutable_pending();
  while (!scan.is_done()) {
    const peer::ApiRows page = co_await scan.next(call);
    Query query(home);
    for (const peer::StateRow& row : page.rows())
      add_write(query, shard::pending_key(home, user, row.key().substr(prefix.size())), record.SerializeAsString());
    if (query.body.has_command()) co_await call.ask(std::move(query));
  }
}

// Below feature level 12, leaving cannot tell people from bots and suspended users, who would leave it unmanaged.
Task<> pass_group_to_person(Call& call, const ConversationId& group, Progress& progress) {
  const Result described = co_await call.try_ask(group_query(call, group));
  progress.has_failed = !described.ok() && described.code() != client::PERMISSION_DENIED;
  std::vector<client::GroupMember> heirs(described.frame.group().members().begin(),
                                         described.frame.group().members().end());
  std::ranges::sort(heirs, {}, [](const client::GroupMember& member) {
    return std::tuple(-member.role(), member.joined_seq(), member.user());
  });
  if (heirs.empty() || UserId(heirs.front().user()) != call.caller.id) co_return;  // not the owner
  for (std::size_t i = 1; i < heirs.size(); ++i) {
    const StoredAccount heir = co_await find_account(call, UserId(heirs[i].user()));
    if (!heir.id || !shard::may_inherit(heir.row)) continue;
    if (i == 1) break;  // leaving has the same result
    client::Payload payload;
    payload.mutable_change()->mutable_set_role()->set_user(heir.id.value());
    payload.mutable_change()->mutable_set_role()->set_role(client::OWNER);
    const Result result = co_await call.try_ask(send_query(call, group, std::move(payload)));
    progress.has_failed = !result.ok();
    break;
  }
}

Task<> leave_group(Call& call, const ConversationId& group, Progress& progress) {
  co_await pass_group_to_person(call, group, progress);
  if (progress.has_failed) co_return;
  client::Payload payload;
  payload.mutable_change()->mutable_leave();
  const Result result = co_await call.try_ask(send_query(call, group, std::move(payload)));
  progress.has_failed = !result.ok() && result.code() != client::PERMISSION_DENIED;  // not a member
}

struct StoredWork {
  StoredAccount account;
  std::optional<records::Pending> pending;
};

// Reads the caller's account and one of its pending records as of the same moment.
Task<StoredWork> read_work(Call& call, const std::string& name) {
  const UserId user = call.caller.id;
  const std::vector<std::string> wanted{account_key(call, user),
                                        shard::pending_key(shard_of(user, call.shards()), user, name)};
  RowMap rows = co_await get_rows(call, wanted);
  StoredWork work;
  if (rows.contains(wanted[0])) work.account = {user, decode<state::Account>(rows[wanted[0]])};
  if (rows.contains(wanted[1])) work.pending = decode<records::Record>(rows[wanted[1]]).pending();
  co_return work;
}

// Returns the seq of the last event that the endpoint has accepted, or 0.
Task<std::uint64_t> post_events(Call& call, const EventBatch& batch, Progress& progress) {
  log::FinishWork& command = progress.command;
  std::uint64_t delivered = 0;
  for (const client::Event& event : batch.events) {
    command.set_done(event.seq() - 1);
    ExternalRequest work;
    ExternalRequest::Delivery& delivery = *work.mutable_delivery();
    describe_event(batch.conversation, event, {}, *delivery.mutable_event());
    co_await fill_handles(call, delivery);
    // This read also proves that the node still leads the shard.
    const StoredWork current = co_await read_work(call, command.conversation());
    const state::Webhook& webhook = current.account.row.security().webhook();
    if (!shard::has_active_webhook(current.account.row) || webhook.is_disabled()) co_return delivered;
    if (!current.pending || current.pending->done() >= event.seq()) co_return delivered;  // it has been skipped
    CHASQUI_ASSERT(current.account.id == call.caller.id,
                   "an event goes only to the webhook of the bot that has read it");
    delivery.set_url(webhook.url());
    delivery.set_secret(webhook.secret());
    delivery.set_id(event_id(call.caller.id, batch.conversation, event));
    const ExternalResponse response = co_await try_external(call, work);
    if (response.code() != 0) {
      progress.has_failed = true;
      progress.retry_after_ms = response.retry_after_ms();
      command.set_error(response.error());
      if (response.is_gone()) command.set_gone_secret(webhook.secret());
      co_return delivered;
    }
    command.set_has_delivered(true);
    delivered = event.seq();
  }
  command.set_done(batch.end);
  co_return delivered;
}

Task<> deliver_events(Call& call, const ConversationId& conversation, std::uint64_t head, Progress& progress) {
  std::vector<EventBatch> batches;
  batches.emplace_back(conversation, progress.command.done(), head);
  co_await read_batches(call, batches, 32, 0);
  progress.has_failed = !batches.front().is_read;
  if (progress.has_failed) co_return;
  const std::uint64_t delivered = co_await post_events(call, batches.front(), progress);
  // A mark that is lost is made up for by the next one.
  if (delivered != 0) co_await call.try_ask(delivered_mark(call, conversation, delivered, 0));
}

// Whether a record waits for a poll, or for an administrator to replace a disabled webhook.
bool is_dormant(const StoredAccount& account, const records::Pending& pending) {
  if (pending.is_for_polling()) return shard::polls_for_events(account.row);
  return account.row.security().webhook().is_disabled();
}

// A record that no case claims has lost its consumer, and is discarded.
Task<> advance(Call& call, std::string name, Progress& progress) {
  const StoredWork work = co_await read_work(call, name);
  if (!work.pending) co_return;
  const records::Pending pending = *work.pending;
  const StoredAccount& account = work.account;
  if (is_dormant(account, pending)) co_return;
  const auto conversation = ConversationId::parse(name);
  progress.command.set_user(call.caller.id.value());
  progress.command.set_conversation(name);
  progress.command.set_done(pending.head());
  if (conversation && shard::has_active_webhook(account.row) && !pending.is_for_polling()) {
    progress.command.set_done(pending.done());
    co_await deliver_events(call, *conversation, pending.head(), progress);
  } else if (!account.id && !conversation) {
    co_await list_groups_to_leave(call, call.caller.id);
  } else if (!account.id && conversation && conversation->is_group()) {
    co_await leave_group(call, *conversation, progress);
  }
  if (progress.has_failed && progress.command.error().empty()) co_return;
  Query query(shard_of(call.caller.id, call.shards()));
  *query.body.mutable_command()->mutable_finish_work() = progress.command;
  co_await call.ask(std::move(query));
}

}  // namespace

Task<> do_pending_work(Call& call, UserId user) {
  call.caller.id = user;
  const std::string prefix = shard::pending_key(shard_of(user, call.shards()), user, "");
  WorkQueue queue(call, advance);
  std::string endpoint;
  for (;;) {
    const std::uint64_t finished = queue.finished();
    std::int64_t rows = 0;
    for (Scan scan(prefix, 64); !scan.is_done();) {
      const peer::ApiRows page = co_await scan.next(call);
      // After the records, so that it is at least as new as the change that caused them.
      const StoredAccount account = co_await find_account(call, user);
      const state::Webhook& webhook = account.row.security().webhook();
      if (webhook.is_disabled()) break;
      const std::string current = shard::has_active_webhook(account.row) ? webhook.secret() : "";
      if (std::exchange(endpoint, current) != current) queue.forget_failures();
      rows += page.rows_size();
      for (const peer::StateRow& row : page.rows()) {
        const auto record = decode<records::Record>(row.value());
        if (!is_dormant(account, record.pending())) queue.offer(row.key().substr(prefix.size()), record.pending());
      }
    }
    const MonoTime next = queue.retry_due();
    // A task that has finished during the scan may have left work in a record that the scan had passed.
    if (queue.empty() && queue.finished() == finished) co_return;
    co_await call.sleep(rows / 16);  // a long backlog is not rescanned for every event
    co_await call.sleep_until_woken(next);
  }
}

}  // namespace chasqui::api
