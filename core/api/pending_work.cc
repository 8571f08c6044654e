// Works through a user's pending records: it delivers a bot's events to its webhook, or removes a deleted user from
// groups.
//
// Progress is committed after the work, so a new leader may repeat some but skips none. A user has one job with one
// request in flight, which keeps the order. Each conversation backs off separately, so one that fails does not block
// the others.
#include <algorithm>
#include <tuple>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/api/entry_points.h"
#include "core/api/events.h"
#include "core/api/handlers.h"
#include "core/api/rows.h"
#include "core/api/users.h"
#include "core/base/check.h"
#include "core/base/digest.h"
#include "core/shard/access.h"
#include "core/shard/group_work.h"

namespace chasqui::api {
namespace {

struct Progress {
  log::FinishWork command;
  bool has_failed = false;
  std::int64_t retry_after_ms = 0;
};

struct Backoff {
  MonoTime until;
  std::int64_t delay_ms = 0;
};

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

// A group may show its history to new members, but a bot should not react to it.
Task<> skip_to_joining(Call& call, const ConversationId& group, Progress& progress) {
  const Result result = co_await call.try_ask(group_query(call, group));
  progress.has_failed = !result.ok() && result.code() != client::PERMISSION_DENIED;
  for (const client::GroupMember& member : result.frame.group().members()) {
    if (UserId(member.user()) == call.caller.id && !member.intervals().empty())
      progress.command.set_done(member.intervals(0).joined() - 1);
  }
}

Task<> deliver_events(Call& call, const ConversationId& conversation, std::uint64_t head, Progress& progress) {
  log::FinishWork& command = progress.command;
  if (conversation.is_group() && command.done() == 0) co_await skip_to_joining(call, conversation, progress);
  if (progress.has_failed) co_return;
  const Result page = co_await call.try_ask(history_query(call, conversation, Seq(command.done()), 32));
  progress.has_failed = !page.ok() && page.code() != client::PERMISSION_DENIED;
  if (!progress.has_failed && page.frame.history().events().empty()) command.set_done(head);
  for (const client::Event& event : page.frame.history().events()) {
    if (event.seq() > head) {  // the index will announce it
      command.set_done(head);
      break;
    }
    if (!event.withheld() && UserId(event.sender()) != call.caller.id) {
      ExternalRequest work;
      ExternalRequest::Delivery& delivery = *work.mutable_delivery();
      describe_event(conversation, event, {}, *delivery.mutable_event());
      co_await fill_handles(call, delivery);
      // This read also proves that the node still leads the shard.
      const StoredAccount bot = co_await find_account(call, call.caller.id);
      if (!shard::has_active_webhook(bot.row)) break;
      CHASQUI_ASSERT(bot.id == call.caller.id, "an event goes only to the webhook of the bot that has read it");
      delivery.set_url(bot.row.security().webhook().url());
      delivery.set_secret(bot.row.security().webhook().secret());
      // The digest distinguishes an event that has reused a seq after a restore.
      delivery.set_id("evt_" + absl::BytesToHexString(secret_hash(absl::StrCat(bot.id.value(), conversation.str(),
                                                                               event.seq(), event.digest()))
                                                          .substr(0, 16)));
      const ExternalResponse response = co_await try_external(call, work);
      if (response.code() != 0) {
        progress.has_failed = true;
        progress.retry_after_ms = response.retry_after_ms();
        command.set_error(response.error());
        break;
      }
      command.set_has_delivered(true);
    }
    command.set_done(event.seq());
  }
}

Task<Progress> advance(Call& call, const StoredAccount& account, const std::string& name,
                       const records::Pending& pending) {
  const auto conversation = ConversationId::parse(name);
  Progress progress;
  progress.command.set_user(call.caller.id.value());
  progress.command.set_conversation(name);
  progress.command.set_done(pending.head());
  if (conversation && shard::has_active_webhook(account.row)) {
    progress.command.set_done(pending.done());
    co_await deliver_events(call, *conversation, pending.head(), progress);
  } else if (!account.id && !conversation) {
    co_await list_groups_to_leave(call, call.caller.id);
  } else if (!account.id && conversation && conversation->is_group()) {
    co_await leave_group(call, *conversation, progress);
  }
  if (progress.has_failed && progress.command.error().empty()) co_return progress;
  Query query(shard_of(call.caller.id, call.shards()));
  *query.body.mutable_command()->mutable_finish_work() = progress.command;
  co_await call.ask(std::move(query));
  co_return progress;
}

void back_off(Call& call, const Progress& progress, Backoff& backoff) {
  CHASQUI_ASSERT(progress.has_failed, "only failed work backs off");
  // An unavailable shard comes back sooner than a broken endpoint.
  const std::int64_t delay_ms_max = progress.command.error().empty() ? 4'000 : 900'000;
  backoff.delay_ms =
      std::clamp<std::int64_t>(progress.command.has_delivered() ? 0 : 2 * backoff.delay_ms, 1'000, delay_ms_max);
  const auto jitter_ms =
      static_cast<std::int64_t>(call.random().below(static_cast<std::uint64_t>(backoff.delay_ms / 8)));
  backoff.until = call.now().mono +
                  milliseconds(std::max(backoff.delay_ms + jitter_ms, std::min(progress.retry_after_ms, delay_ms_max)));
}

}  // namespace

Task<> find_pending_work(Call& call, ShardId shard) {
  const std::string prefix = shard::record_key(shard, Table::Pending, "");
  for (Scan scan(prefix, 1); !scan.is_done();) {
    const peer::ApiRows page = co_await scan.next(call);
    if (page.rows().empty() || page.rows(0).key().size() < prefix.size() + 8) continue;
    const UserId user(first_8(page.rows(0).key().substr(prefix.size())));
    while (!call.context.start_worker(user)) co_await call.sleep(1'000);
    scan.skip_to(keys::prefix_end(shard::pending_key(shard, user, "")));
  }
}

Task<> do_pending_work(Call& call, UserId user) {
  constexpr std::size_t failing_max = 4'096;  // further conversations wait until one of these succeeds
  call.caller.id = user;
  const std::string prefix = shard::pending_key(shard_of(user, call.shards()), user, "");
  std::map<std::string, Backoff> failing;
  std::string endpoint;
  for (;;) {
    MonoTime next = MonoTime::never();
    for (Scan scan(prefix, 64); !scan.is_done();) {
      const peer::ApiRows page = co_await scan.next(call);
      // After the records, so that it is at least as new as the change that caused them.
      const StoredAccount account = co_await find_account(call, user);
      const std::string current =
          shard::has_active_webhook(account.row) ? account.row.security().webhook().secret() : "";
      if (std::exchange(endpoint, current) != current) failing.clear();
      for (const peer::StateRow& row : page.rows()) {
        const std::string name = row.key().substr(prefix.size());
        if (failing.contains(name) ? failing[name].until <= call.now().mono : failing.size() < failing_max) {
          const auto record = decode<records::Record>(row.value());
          const Progress progress = co_await advance(call, account, name, record.pending());
          if (progress.has_failed) {
            back_off(call, progress, failing[name]);
          } else {
            failing.erase(name);
            next = call.now().mono;
          }
        }
        if (failing.contains(name)) next = earlier(next, failing[name].until);
      }
    }
    CHASQUI_ASSERT(failing.size() <= failing_max, "further conversations wait without an entry");
    if (next == MonoTime::never()) co_return;
    co_await call.sleep(static_cast<std::int64_t>(failing.size()));  // a long backlog is not rescanned for every event
    co_await call.sleep_until_woken(next);
  }
}

}  // namespace chasqui::api
