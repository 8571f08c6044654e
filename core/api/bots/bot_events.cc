#include "core/api/bots/bot_events.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "core/api/chat/events.h"
#include "core/api/handlers.h"
#include "core/api/rows.h"
#include "core/base/check.h"
#include "core/shard/group.h"

namespace chasqui::api {
namespace {

// DescribeGroup would not do, because it refuses a former member, who may still have a backlog.
Query membership_query(const Call& call, const ConversationId& group) {
  Query query(shard_of(group, call.shards()));
  query.body.mutable_get()->add_keys(keys::group(query.shard, group));
  query.body.mutable_get()->add_keys(keys::former(query.shard, group, call.caller.id));
  return query;
}

shard::Intervals memberships_in(const Call& call, const ConversationId& id, const peer::ApiRows& rows) {
  shard::Intervals intervals;
  for (const peer::StateRow& row : rows.rows()) {
    if (row.key() != keys::group(shard_of(id, call.shards()), id)) {
      intervals = decode<state::FormerMember>(row.value()).intervals();
      continue;
    }
    const auto group = decode<state::Group>(row.value());
    if (const state::Member* member = shard::find_member(group, call.caller.id)) return member->intervals();
  }
  return intervals;
}

// Narrows the batch to the first membership that it overlaps. It is empty if there is none.
void narrow_to_membership(const shard::Intervals& intervals, EventBatch& batch) {
  const auto next = std::ranges::find_if(intervals, [&](const state::Interval& interval) {
    return interval.left() == 0 || interval.left() > batch.after;
  });
  if (next == intervals.end()) {
    batch.after = batch.end;
    return;
  }
  batch.after = std::max(batch.after, next->joined() - 1);
  if (next->left() != 0) batch.end = std::min(batch.end, next->left());
}

void take_history(UserId bot, const client::HistoryPage& page, EventBatch& batch) {
  for (const client::Event& event : page.events()) {
    if (event.seq() <= batch.end) batch.add(bot, event);  // the index will announce a later one
  }
  if (!page.events().empty()) batch.end = std::min(batch.end, page.events().rbegin()->seq());
  batch.is_read = true;
}

}  // namespace

void EventBatch::add(UserId bot, const client::Event& event) {
  CHASQUI_ASSERT(!is_read, "a batch does not grow after it was read");
  if (!event.withheld() && UserId(event.sender()) != bot) events.push_back(event);
}

Task<> read_batches(Call& call, std::vector<EventBatch>& batches, std::uint32_t events_max, std::int64_t timeout_ms) {
  CHASQUI_ASSERT(events_max > 0, "a limit of 0 would select the default page size");
  std::vector<Query> memberships;
  for (const EventBatch& batch : batches) {
    if (!batch.is_read && batch.conversation.is_group())
      memberships.push_back(membership_query(call, batch.conversation));
  }
  const std::vector<Result> groups = co_await call.try_ask_all(std::move(memberships), timeout_ms);
  auto group = groups.begin();
  std::vector<Query> histories;
  std::vector<EventBatch*> asked;
  for (EventBatch& batch : batches) {
    if (batch.is_read) continue;
    if (batch.conversation.is_group()) {
      const Result& membership = *group++;
      if (!membership.ok()) continue;
      narrow_to_membership(memberships_in(call, batch.conversation, membership.rows), batch);
    }
    batch.is_read = batch.after >= batch.end;
    if (batch.is_read) continue;
    const auto count = static_cast<std::uint32_t>(std::min<std::uint64_t>(events_max, batch.end - batch.after));
    histories.push_back(history_query(call, batch.conversation, Seq(batch.after), count));
    asked.push_back(&batch);
  }
  const std::vector<Result> pages = co_await call.try_ask_all(std::move(histories), timeout_ms);
  for (std::size_t i = 0; i < pages.size(); ++i) {
    if (pages[i].ok() || pages[i].code() == client::PERMISSION_DENIED)
      take_history(call.caller.id, pages[i].frame.history(), *asked[i]);
  }
}

Query delivered_mark(const Call& call, const ConversationId& conversation, std::uint64_t seq, std::uint32_t epoch) {
  Query query(shard_of(conversation, call.shards()));
  log::Mark& mark = *query.body.mutable_command()->mutable_mark();
  mark.set_conversation(conversation.str());
  mark.set_user(call.caller.id.value());
  mark.set_delivered(seq);
  mark.set_history_epoch(epoch);
  mark.set_accepts_request(true);  // the sender of a message request sees no marks
  return query;
}

// The digest distinguishes an event that has reused a seq after a restore.
std::string event_id(UserId bot, const ConversationId& conversation, const client::Event& event) {
  const std::string hash = secret_hash(absl::StrCat(bot.value(), conversation.str(), event.seq(), event.digest()));
  return "evt_" + absl::BytesToHexString(hash.substr(0, 16));
}

WebhookEvent webhook_event(const std::string& id, Event event) {
  WebhookEvent body;
  body.set_id(id);
  body.set_type("conversation." + absl::AsciiStrToLower(Event::Type_Name(event.type())));
  body.set_timestamp(
      absl::FormatTime("%Y-%m-%dT%H:%M:%E3SZ", absl::FromUnixMillis(event.time_ms()), absl::UTCTimeZone()));
  *body.mutable_data() = std::move(event);
  return body;
}

}  // namespace chasqui::api
