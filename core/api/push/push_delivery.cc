// Sends the queued push notifications of a shard.
//
// Each device has its own job with one push in flight. The result is committed afterwards, so a new leader may repeat a
// push but loses none. A job ends after a failure: retries wait in the replicated queues and use no memory.
#include <algorithm>

#include "core/api/entry_points.h"
#include "core/api/handlers.h"
#include "core/api/issuers.h"
#include "core/api/push/app_tokens.h"
#include "core/api/push/push.h"
#include "core/api/push/quiet.h"
#include "core/api/rows.h"
#include "core/api/users.h"
#include "core/base/check.h"
#include "core/base/digest.h"
#include "core/base/points.h"
#include "core/shard/access.h"
#include "core/shard/push_queue.h"

namespace chasqui::api {
namespace {

constexpr std::int64_t push_hour_ms = 3'600'000;
constexpr std::int64_t push_lifetime_ms = 24 * push_hour_ms;
constexpr std::int64_t push_delay_ms = 500;  // combines a burst of messages, and lets a read mark arrive

// A node begins at most 2,000 attempts per second, so that a message to a large group leaves reads for chat.
Call::Suspension wait_for_push_turn(Call& call) {
  const MonoTime turn = std::max(call.now().mono + milliseconds(push_delay_ms), call.context.next_push);
  call.context.next_push = turn + Duration{500'000};
  return call.sleep((turn.ns - call.now().mono.ns) / 1'000'000);
}

std::uint32_t push_backoff_ms(Call& call, const ExternalResponse& response, std::uint32_t failures) {
  if (response.push().outcome() == PushResult::REJECTED) return push_hour_ms;
  const std::uint32_t delay_ms = std::min(2'000U << std::min(failures, 10U), 900'000U);
  const auto jitter_ms = static_cast<std::uint32_t>(call.random().below(delay_ms / 4));
  return std::max(delay_ms - jitter_ms, std::min<std::uint32_t>(response.retry_after_ms(), push_hour_ms));
}

void add_done(const records::PushQueue::Item& item, std::uint64_t notified_seq, log::FinishPush& finish) {
  log::FinishPush::Item& done = *finish.add_done();
  done.set_conversation(item.conversation());
  done.set_version(item.version());
  done.set_head(item.head());
  done.set_notified_seq(notified_seq);
}

// An expired login cannot read the messages, so it learns only that there are some.
bool shows_previews(const Call& call) {
  const std::int64_t expiry_ms = shard::login_expiry_ms(call.token, call.policy().max_login_age_s);
  return call.token.push().previews() && (expiry_ms == 0 || call.now().wall.ms < expiry_ms);
}

// A device gets pushes only while its token could read the messages, or for as long afterwards as its application says.
Task<bool> may_push(Call& call) {
  if (!call.policy().push ||
      shard::refuse_token(call.token, call.caller.row, {.lasts_like_pushes = true}, call.policy(), call.now().wall))
    co_return false;
  if (!shard::ends_with_issuer(call.token)) co_return true;
  co_return co_await apply_token_issuer(call);
}

struct DueItems {
  std::vector<PushNews> news;
  std::int64_t postponed_ms = 0;  // the time until the first postponed item is due; 0: there is none
};

// Adds the items that need no notification to `finish`.
DueItems select_due_items(const Call& call, DeviceId device, const records::PushQueue& queue,
                          std::uint64_t seen_version, bool is_permitted, log::FinishPush& finish) {
  const Now now = call.now();
  const ActiveDevices& attention = call.context.attention[shard_of(call.caller.id, call.shards())];
  DueItems due;
  for (const records::PushQueue::Item& item : queue.items()) {
    const std::int64_t wait_ms = std::min(item.queued_ms() - now.wall.ms, std::int64_t{0}) + ActiveDevices::lifetime_ms;
    const bool is_wanted = is_permitted && call.context.erasure_time.ms - item.queued_ms() < push_lifetime_ms;
    if (is_wanted && wait_ms > 0 && attention.contains_any(now.mono, call.caller.id)) {
      if (due.postponed_ms == 0) due.postponed_ms = wait_ms;
      // A call rings on all devices at once. It is looked for only until the job has seen this version of the item.
      const bool may_be_call = item.version() > seen_version && !conversation_of({item}).is_group();
      if (may_be_call && !attention.contains(now.mono, call.caller.id, device))
        due.news.push_back({.item = item, .is_postponed = true});
    } else if (is_wanted && !attention.contains(now.mono, call.caller.id, device)) {
      due.news.push_back({item});
    } else {  // an active device has reported again since the message, so it has displayed it
      add_done(item, 0, finish);
    }
  }
  CHASQUI_ASSERT(due.postponed_ms > 0 || std::ssize(due.news) + finish.done_size() == queue.items_size(),
                 "each item is examined, finished or postponed");
  return due;
}

// A message stays silent if the user is quiet now or was quiet when it arrived, so no backlog follows a quiet time.
Task<> drop_quiet_news(Call& call, const client::Quiet& quiet, std::vector<PushNews>& all) {
  using enum PushNews::Verdict;
  if (std::ranges::count(all, Notifies, &PushNews::verdict) == 0) co_return;
  std::vector<std::int64_t> times_ms(all.size() + 1, call.now().wall.ms);
  std::ranges::transform(all, times_ms.begin(), [](const PushNews& news) { return news.event.time_ms(); });
  const std::vector<bool> is_quiet = co_await quiet_at(call, quiet, times_ms);
  for (std::size_t i = 0; i < all.size(); ++i) {
    if (all[i].verdict == Notifies && (is_quiet.back() || is_quiet[i])) all[i].verdict = Nothing;
  }
}

// Returns whether an item must be retried.
Task<bool> notify_of(Call& call, const client::Quiet& quiet, std::vector<PushNews>& all, std::uint32_t failures,
                     log::FinishPush& finish) {
  using enum PushNews::Verdict;
  co_await find_push_news(call, all);
  co_await drop_quiet_news(call, quiet, all);
  if (std::ranges::count(all, Notifies, &PushNews::verdict) != 0) {
    PushMessage message = co_await compose_push(call, all, shows_previews(call));
    const ExternalResponse response = co_await send_push(call, std::move(message), finish);
    if (finish.outcome() == log::FinishPush::FAILED)
      finish.set_retry_after_ms(push_backoff_ms(call, response, failures));
  }
  CHASQUI_ASSERT((finish.outcome() == log::FinishPush::FAILED) == (finish.retry_after_ms() > 0),
                 "exactly a failed push schedules a retry");
  bool needs_retry = false;
  for (const PushNews& news : all) {
    if ((news.verdict == Unavailable && !news.is_postponed) ||
        (news.verdict == Notifies && finish.outcome() == log::FinishPush::FAILED)) {
      needs_retry = true;
    } else if (!news.is_postponed || news.verdict == Notifies) {
      add_done(news.item, news.event.seq(), finish);
    }
  }
  co_return needs_retry;
}

}  // namespace

gateway::Rate push_rate(const Call& call) {
  return gateway::Rate::per_token_ms(call.limits().push_device_burst, call.limits().push_device_refill_ms);
}

std::string vapid_key_row(const Call& call) {
  return shard::record_key(shard_of(call.caller.id, call.shards()), Table::Settings, shard::vapid_setting);
}

Query finish_push_query(const Call& call, DeviceId device) {
  Query query(shard_of(call.caller.id, call.shards()));
  log::FinishPush& finish = *query.body.mutable_command()->mutable_finish_push();
  finish.set_user(call.caller.id.value());
  finish.set_device(static_cast<std::uint32_t>(device.value()));
  finish.set_generation(call.token.push().generation());
  return query;
}

Task<ExternalResponse> send_push(Call& call, PushMessage message, log::FinishPush& finish) {
  CHASQUI_ASSERT(message.user() == call.caller.id.value() && finish.user() == message.user(),
                 "a push goes to a device of the user for whom it was composed");
  CHASQUI_ASSERT(call.token.has_push() && finish.outcome() == log::FinishPush::NOT_SENT,
                 "one FinishPush records one attempt for a subscription");
  // The device may have logged out or turned previews off while the message was composed.
  const std::string device_key =
      keys::device(shard_of(call.caller.id, call.shards()), call.caller.id, DeviceId(finish.device()));
  const std::vector<std::string> wanted{device_key, vapid_key_row(call)};
  RowMap rows = co_await get_rows(call, wanted);
  const state::PushSubscription stored = decode<state::Device>(rows[device_key]).push();
  if (stored.generation() != finish.generation() || stored.previews() != call.token.push().previews())
    co_await call.fail(client::ABORTED, "the push subscription has just changed: try again");

  const bool is_taken = co_await is_token_taken(call, DeviceId(finish.device()), stored.endpoint());
  if (is_taken) {
    finish.set_outcome(log::FinishPush::GONE);
    ExternalResponse gone;
    gone.mutable_push()->set_outcome(PushResult::GONE);
    gone.mutable_push()->set_error("another login has registered this token: subscribe again");
    co_return gone;
  }

  ExternalRequest work;
  ExternalRequest::Push& push = *work.mutable_push();
  SetPushRequest& subscription = *push.mutable_subscription();
  subscription.set_endpoint(stored.endpoint());
  subscription.mutable_keys()->set_p256dh(stored.p256dh());
  subscription.mutable_keys()->set_auth(stored.auth());
  subscription.set_previews(stored.previews());
  subscription.set_generic_text(stored.generic_text());
  subscription.set_origin(stored.origin());
  const auto record = decode<records::Record>(rows[vapid_key_row(call)]);
  push.set_private_key(record.vapid_key().private_key());
  push.set_public_key(record.vapid_key().public_key());
  *push.mutable_message() = std::move(message);

  ExternalResponse response = co_await try_external(call, work);
  CHASQUI_MARK("push_sent");
  if (response.code() != 0) response.mutable_push()->set_error(response.error());
  finish.set_outcome(log::FinishPush::FAILED);
  finish.set_error(response.push().error());
  if (response.push().outcome() == PushResult::ACCEPTED) finish.set_outcome(log::FinishPush::ACCEPTED);
  if (response.push().outcome() == PushResult::GONE) finish.set_outcome(log::FinishPush::GONE);
  co_return response;
}

Task<> deliver_pushes(Call& call, UserId user, DeviceId device) {
  call.caller.id = user;
  const ShardId home = shard_of(user, call.shards());
  const std::string queue_key = shard::push_queue_key(home, user, device);
  const std::string device_key = keys::device(home, user, device);
  const std::vector<std::string> wanted{queue_key, device_key, account_key(call, user)};
  for (std::uint64_t seen_version = 0;;) {
    co_await wait_for_push_turn(call);
    co_await call.throttle(LimitId::push_device_burst, queue_key, push_rate(call));
    RowMap rows = co_await get_rows(call, wanted);
    call.token = decode<state::Device>(rows[device_key]);
    call.caller.row = decode<state::Account>(rows[account_key(call, user)]);
    const records::PushQueue queue = decode<records::Record>(rows[queue_key]).push_queue();
    Query query = finish_push_query(call, device);
    log::FinishPush& finish = *query.body.mutable_command()->mutable_finish_push();

    DueItems due;
    bool needs_retry = shard::retry_wait_ms(queue, call.now().wall.ms) > 0;
    if (call.token.has_push() &&
        call.context.erasure_time.ms - call.token.push().renewed_ms() > subscription_lifetime_ms) {
      finish.set_outcome(log::FinishPush::GONE);
    } else if (call.token.has_push() && !needs_retry) {
      const bool is_permitted = co_await may_push(call);
      due = select_due_items(call, device, queue, seen_version, is_permitted, finish);
      for (const records::PushQueue::Item& item : queue.items()) seen_version = std::max(seen_version, item.version());
      const client::Quiet quiet = quiet_of(call.caller.row);
      const bool is_incomplete = co_await notify_of(call, quiet, due.news, queue.failures(), finish);
      needs_retry = is_incomplete;
    }
    const bool has_sent = finish.outcome() != log::FinishPush::NOT_SENT;
    if (!has_sent) call.refund(LimitId::push_device_burst, queue_key, push_rate(call));
    if (has_sent || !finish.done().empty()) co_await call.ask(std::move(query));
    if (needs_retry) call.context.start_job(home, {shard::Job::DuePushes});
    if (needs_retry || due.postponed_ms == 0) co_return;
    co_await call.sleep_until_woken(call.now().mono + milliseconds(due.postponed_ms));
  }
}

Task<> find_due_pushes(Call& call, ShardId shard) {
  const std::string prefix = shard::record_key(shard, Table::PushQueues, "");
  for (;;) {
    MonoTime next = MonoTime::never();
    std::int64_t scanned = 0;
    for (Scan scan(prefix, 256); !scan.is_done();) {
      const peer::ApiRows page = co_await scan.next(call);
      scanned += page.rows_size();
      for (const peer::StateRow& row : page.rows()) {
        if (row.key().size() != prefix.size() + 16) continue;
        const std::int64_t wait_ms =
            shard::retry_wait_ms(decode<records::Record>(row.value()).push_queue(), call.now().wall.ms);
        if (wait_ms > 0) {
          next = earlier(next, call.now().mono + milliseconds(wait_ms));
          continue;
        }
        const UserId user(first_8(row.key().substr(prefix.size())));
        const DeviceId device(first_8(row.key().substr(prefix.size() + 8)));
        CHASQUI_MARK("push_queue_found");
        // Retries use only the turns that new messages leave free.
        while (call.context.next_push > call.now().mono + milliseconds(push_delay_ms + 50) ||
               !call.context.start_job(shard, {shard::Job::Push, user, device}))
          co_await call.sleep(50);
        co_await call.sleep(1);
      }
    }
    if (scanned == 0) co_return;
    co_await call.sleep(1'000 + scanned);  // a long backlog is not rescanned for every failure
    if (next == MonoTime::never()) co_return;
    co_await call.sleep_until_woken(next);
  }
}

}  // namespace chasqui::api
