// The routes by which administrators see, retry and skip the events that a bot has yet to receive.
//
// They show no content. A change swaps the pending record together with its audit entry, and wakes the bot's job.
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/api/handlers.h"
#include "core/api/rows.h"
#include "core/api/users.h"
#include "core/shard/access.h"

namespace chasqui::api {
namespace {

struct StoredBacklog {
  StoredAccount bot;
  std::string key;
  std::string row;
  records::Record record;
};

Task<StoredAccount> resolve_backlog_owner(Call& call, const std::string& name) {
  StoredAccount bot = co_await resolve_user(call, name);
  if (!bot.row.security().is_bot())
    co_await call.fail(client::FAILED_PRECONDITION, bot.row.handle() + " is not a bot, and so has no backlog");
  co_return bot;
}

// Any other record is about to be discarded.
bool awaits_delivery(const state::Account& bot, const records::Pending& pending) {
  const bool has_consumer = pending.is_for_polling() ? shard::polls_for_events(bot) : shard::has_active_webhook(bot);
  return has_consumer && pending.done() < pending.head();
}

Task<StoredBacklog> find_backlog(Call& call, const std::string& user, const std::string& conversation) {
  if (call.context.level < levels::organizations) co_await call.fail(client::UNAVAILABLE, shard::no_administration_yet);
  if (!ConversationId::parse(conversation))
    co_await call.invalid("the conversation is not valid: pass the 32 hexadecimal digits of its ID");
  const StoredAccount bot = co_await resolve_backlog_owner(call, user);
  const std::string key = shard::pending_key(shard_of(bot.id, call.shards()), bot.id, conversation);
  const std::string row = co_await get_row(call, key);
  StoredBacklog backlog{bot, key, row, decode<records::Record>(row)};
  if (!awaits_delivery(backlog.bot.row, backlog.record.pending())) {
    co_await call.fail(client::NOT_FOUND,
                       absl::StrCat("no event of conversation ", absl::BytesToHexString(conversation),
                                    " is waiting for ", backlog.bot.row.handle(), ": list the backlog again"));
  }
  co_return backlog;
}

Task<> store_backlog(Call& call, const StoredBacklog& backlog, const char* action, const std::string& detail) {
  const bool is_empty = backlog.record.pending().done() >= backlog.record.pending().head();
  Query query = write_record(backlog.key, is_empty ? "" : backlog.record.SerializeAsString(), &backlog.row);
  add_audit(call, query, action, backlog.bot.row.handle(), detail);
  co_await call.ask(std::move(query));
}

void describe_backlog(UserId bot, const ConversationId& conversation, const records::Pending& pending, Backlog& out) {
  out.set_conversation(conversation.str());
  if (!conversation.is_group()) out.mutable_peer()->set_id(conversation.other_than(bot).value());
  out.set_next_seq(pending.done() + 1);
  out.set_last_seq(pending.head());
  out.set_failures(pending.failures());
  if (pending.failures() == 0) return;
  out.set_last_error(pending.error());
  out.set_last_error_ms(pending.failed_ms());
}

}  // namespace

Task<> list_backlog(Call& call, const BacklogRequest& request, BacklogPage& response) {
  const StoredAccount bot = co_await resolve_backlog_owner(call, request.user());
  const std::string start = co_await decode_cursor(call, request.cursor());
  const std::string prefix = shard::pending_key(shard_of(bot.id, call.shards()), bot.id, "");
  Scan scan(prefix, request.limit());
  scan.skip_to(prefix + start);
  const peer::ApiRows page = co_await scan.next(call);
  for (const peer::StateRow& row : page.rows()) {
    const auto conversation = ConversationId::parse(row.key().substr(prefix.size()));
    const auto record = decode<records::Record>(row.value());
    if (conversation && awaits_delivery(bot.row, record.pending()))
      describe_backlog(bot.id, *conversation, record.pending(), *response.add_items());
  }
  if (!scan.is_done()) response.set_next_cursor(encode_cursor(scan.position().substr(prefix.size())));
}

Task<> retry_event(Call& call, const RetryEventRequest& request, Empty&) {
  StoredBacklog backlog = co_await find_backlog(call, request.user(), request.conversation());
  const state::Account& bot = backlog.bot.row;
  if (!bot.security().has_webhook())
    co_await call.fail(client::FAILED_PRECONDITION, bot.handle() + " has no webhook: its events wait for its polls");
  if (bot.security().webhook().is_disabled())
    co_await call.fail(client::FAILED_PRECONDITION, bot.handle() + " has a disabled webhook: set the webhook again");
  records::Pending& pending = *backlog.record.mutable_pending();
  pending.set_retries(pending.retries() + 1);
  const std::string detail = absl::StrCat(absl::BytesToHexString(request.conversation()), " seq ", pending.done() + 1);
  co_await store_backlog(call, backlog, "webhook.retry", detail);
}

Task<> skip_events(Call& call, const SkipEventsRequest& request, Empty&) {
  StoredBacklog backlog = co_await find_backlog(call, request.user(), request.conversation());
  records::Pending& pending = *backlog.record.mutable_pending();
  if (request.seq() <= pending.done() || request.seq() > pending.head()) {
    co_await call.fail(client::NOT_FOUND, absl::StrCat("event ", request.seq(), " is not waiting: pass a seq from ",
                                                       pending.done() + 1, " to ", pending.head()));
  }
  const std::string detail =
      absl::StrCat(absl::BytesToHexString(request.conversation()), " seq ", pending.done() + 1, " to ", request.seq());
  pending.set_done(request.seq());
  pending.clear_failures();
  pending.clear_error();
  pending.clear_failed_ms();
  co_await store_backlog(call, backlog, "bot.skip_events", detail);
}

}  // namespace chasqui::api
