// GET /v1/events: a bot without a webhook reads its pending records (docs/decisions/0045-one-event-queue-per-bot.md).
//
// The position is in those records, so a poll works at any node and without a cursor. A cursor only lists what one
// response has contained. Presenting it advances the records, and doing so again changes nothing.
#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/api/bots/bot_events.h"
#include "core/api/chat/events.h"
#include "core/api/handlers.h"
#include "core/api/issuers.h"
#include "core/api/rows.h"
#include "core/base/check.h"
#include "core/base/digest.h"
#include "core/shard/access.h"

namespace chasqui::api {
namespace {

struct PollCursor {
  struct Position {
    ConversationId conversation;
    std::uint64_t end = 0;
    std::uint64_t last_item = 0;  // its seq; 0: no event up to `end` was for the bot
  };
  std::uint32_t epoch = 0;  // of the history that the positions refer to
  std::vector<Position> positions;
};

std::string encode_poll_cursor(UserId bot, const PollCursor& cursor) {
  std::string bytes = shard::big_endian_64(bot.value()) + shard::big_endian_64(cursor.epoch);
  for (const PollCursor::Position& position : cursor.positions)
    bytes +=
        position.conversation.str() + shard::big_endian_64(position.end) + shard::big_endian_64(position.last_item);
  return encode_cursor(bytes);
}

Task<PollCursor> decode_poll_cursor(Call& call, const std::string& encoded) {
  constexpr std::size_t header_bytes = 16;
  constexpr std::size_t position_bytes = 32;
  PollCursor cursor;
  if (encoded.empty()) co_return cursor;
  const std::string bytes = co_await decode_cursor(call, encoded);
  if (bytes.size() >= header_bytes) cursor.epoch = static_cast<std::uint32_t>(first_8(bytes.substr(8)));
  for (std::size_t at = header_bytes; at + position_bytes <= bytes.size() && cursor.epoch != 0; at += position_bytes) {
    if (const auto conversation = ConversationId::parse(bytes.substr(at, 16)))
      cursor.positions.push_back({*conversation, first_8(bytes.substr(at + 16)), first_8(bytes.substr(at + 24))});
  }
  if (encode_poll_cursor(call.caller.id, cursor) != encoded || cursor.positions.size() > bounds::poll_conversations_max)
    co_await call.invalid("the cursor belongs to another bot or list: pass this bot's last next_cursor, or none");
  co_return cursor;
}

Task<> confirm_events(Call& call, const PollCursor& cursor) {
  std::vector<Query> queries;
  for (const PollCursor::Position& position : cursor.positions) {
    Query& query = queries.emplace_back(shard_of(call.caller.id, call.shards()));
    log::FinishWork& command = *query.body.mutable_command()->mutable_finish_work();
    command.set_user(call.caller.id.value());
    command.set_conversation(position.conversation.str());
    command.set_done(position.end);
    command.set_poll_epoch(cursor.epoch);
  }
  // A mark that is lost is made up for by the next one.
  for (const PollCursor::Position& position : cursor.positions) {
    if (position.last_item != 0)
      queries.push_back(delivered_mark(call, position.conversation, position.last_item, cursor.epoch));
  }
  const std::vector<Result> results = co_await call.try_ask_all(std::move(queries));
  for (std::size_t i = 0; i < cursor.positions.size(); ++i) {
    if (!results[i].ok()) co_await call.fail(results[i].frame.error());
  }
}

// Returns the bot's queue. If that is empty, it waits for an event, but at most until `end`.
Task<peer::ApiRows> await_queue(Call& call, const std::string& after, MonoTime end) {
  // The issuer of an admin token is on another shard, which does not know of the poll.
  const bool checks_issuer = shard::ends_with_issuer(call.token);
  const MonoTime until = checks_issuer ? earlier(end, call.now().mono + seconds(2)) : end;
  Query query(shard_of(call.caller.id, call.shards()));
  query.body.set_user(call.caller.id.value());
  peer::ApiQuery::Poll& poll = *query.body.mutable_poll();
  poll.set_device(static_cast<std::uint32_t>(call.requester().device.value()));
  poll.set_after(after);
  const bool waits = until > call.now().mono && !call.is_abandoned;
  if (waits) poll.set_wait_ms(static_cast<std::uint32_t>((until - call.now().mono).ns / 1'000'000 + 1));
  Task<Result> asking = waits ? call.ask_until(std::move(query), until) : call.try_ask(std::move(query));
  Result result = co_await asking;
  const bool has_waited = waits && (call.now().mono >= until || call.is_abandoned);
  if (!result.ok() && !has_waited) co_await call.fail(result.frame.error());
  if (checks_issuer) {
    const bool is_ended = co_await has_ended(call, call.token.issuer());
    if (is_ended) co_await call.fail(shard::token_ended(call.token));
  }
  co_return std::move(result.rows);
}

std::vector<EventBatch> batches_in(const peer::ApiRows& queue, UserId bot, std::uint32_t count_max) {
  std::vector<EventBatch> batches;
  for (const peer::ApiRows::Backlog& backlog : queue.backlogs()) {
    const auto conversation = ConversationId::parse(backlog.conversation());
    if (!conversation || batches.size() == count_max) continue;
    EventBatch& batch = batches.emplace_back(*conversation, backlog.done(), backlog.head());
    const auto event = decode<client::Event>(backlog.event());
    if (event.seq() != batch.after + 1 || event.seq() != batch.end) continue;
    batch.add(bot, event);
    batch.is_read = true;
  }
  return batches;
}

// Adds the events of the batches to the page, and returns the cursor that confirms them.
PollCursor add_poll_items(UserId bot, const std::vector<EventBatch>& batches, std::uint32_t epoch, PolledEvents& page) {
  PollCursor cursor{epoch, {}};
  for (const EventBatch& batch : batches) {
    if (!batch.is_read) continue;
    cursor.positions.push_back({batch.conversation, batch.end, batch.events.empty() ? 0 : batch.events.back().seq()});
    for (const client::Event& event : batch.events) {
      Event data;
      describe_event(batch.conversation, event, {}, data);
      *page.add_items() = webhook_event(event_id(bot, batch.conversation, event), std::move(data));
    }
  }
  return cursor;
}

// Long waits end together, up to half a second early. Most of the cost of an idle poll is waking the threads for its
// renewal, and polls that end together share that.
MonoTime end_of_wait(MonoTime now, std::uint32_t wait_s) {
  constexpr std::uint32_t coalesced_wait_s_min = 10;
  const MonoTime end = now + seconds(std::int64_t{wait_s});
  return wait_s < coalesced_wait_s_min ? end : MonoTime{end.ns - end.ns % milliseconds(500).ns};
}

Task<> check_poll(Call& call, const PollEventsRequest& request) {
  if (!call.is_bot())
    co_await call.fail(client::PERMISSION_DENIED, "only a bot has an event queue: use a bot's token, or the SDK");
  if (call.context.level < levels::organizations) co_await call.fail(client::UNAVAILABLE, shard::no_administration_yet);
  if (request.wait_s() > 0 && !call.context.admit_poll(call)) {
    co_await call.fail_at_limit(
        LimitId::polls_max,
        absl::StrCat(call.limits().polls_max, " polls are waiting at this node, which is the limit: try again"), 1'000);
  }
}

}  // namespace

Task<> poll_events(Call& call, const PollEventsRequest& request, PolledEvents& response) {
  const UserId bot = call.caller.id;
  const MonoTime end = end_of_wait(call.now().mono, request.wait_s());
  co_await check_poll(call, request);
  const PollCursor previous = co_await decode_poll_cursor(call, request.cursor());
  co_await confirm_events(call, previous);
  // The conversations take turns, so that a busy one cannot fill every page.
  std::string after = previous.positions.empty() ? "" : previous.positions.back().conversation.str();
  response.set_next_cursor(encode_poll_cursor(bot, PollCursor()));
  for (bool is_over = false; !is_over;) {
    const peer::ApiRows queue = co_await await_queue(call, after, end);
    std::vector<EventBatch> batches = batches_in(queue, bot, request.limit());
    if (!batches.empty()) {
      after = batches.back().conversation.str();
      co_await read_batches(call, batches, request.limit() / static_cast<std::uint32_t>(batches.size()), 1'000);
    }
    const PollCursor cursor = add_poll_items(bot, batches, queue.history_epoch(), response);
    CHASQUI_ASSERT(std::cmp_less_equal(response.items_size(), request.limit()), "a page respects its limit");
    if (!response.items().empty()) {
      response.set_next_cursor(encode_poll_cursor(bot, cursor));
      co_return;
    }
    is_over = call.is_abandoned || call.now().mono >= end;
    if (!cursor.positions.empty()) {  // none of these events was for the bot, but a later one may be
      co_await confirm_events(call, cursor);
      is_over = call.is_abandoned || call.now().mono >= end + limit_ms(call.limits().deadline_ms_max);
    } else if (!batches.empty() || queue.more()) {
      if (is_over) co_await call.fail(client::UNAVAILABLE, "the waiting events cannot be read right now: try again");
      co_await call.sleep(250);
    }
  }
}

}  // namespace chasqui::api
