#include "core/node/api/event_polls.h"

#include <algorithm>
#include <cstddef>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/keys.h"
#include "core/shard/access.h"
#include "core/shard/records.h"

namespace chasqui {
namespace {

// The ranges of a poll's read. An index entry and a pending record follow for each uncommitted head.
enum PollRange : std::uint8_t { PollToken, PollAccount, PollRecordsAfter, PollRecordsBefore, PollUncommitted };

void add_backlog(const std::string& conversation, std::uint64_t done, std::uint64_t head, peer::ApiRows& queue) {
  auto& backlogs = *queue.mutable_backlogs();
  const auto known = std::ranges::find(backlogs, conversation, &peer::ApiRows::Backlog::conversation);
  if (known != backlogs.end()) return known->set_head(std::max(known->head(), head));
  if (std::cmp_equal(backlogs.size(), bounds::poll_conversations_max)) return queue.set_more(true);
  peer::ApiRows::Backlog& backlog = *backlogs.Add();
  backlog.set_conversation(conversation);
  backlog.set_done(done);
  backlog.set_head(head);
}

// A record that a removed webhook has left is about to be discarded, and so is not listed.
void add_stored_backlogs(const RangeResult& stored, peer::ApiRows& queue) {
  if (stored.more) queue.set_more(true);
  for (const Row& row : stored.rows) {
    records::Record record;
    if (!record.ParseFromString(row.value) || !record.pending().is_for_polling()) continue;
    add_backlog(row.key.substr(row.key.size() - sizeof(ConversationId)), record.pending().done(),
                record.pending().head(), queue);
  }
}

peer::ApiRows empty_queue(const Shard& shard) {
  peer::ApiRows queue;
  queue.set_history_epoch(static_cast<std::uint32_t>(shard.machine.history_epoch().value()));
  return queue;
}

// Returns nullopt if reading the index entry would wait for the disk.
std::optional<std::uint64_t> cached_index_head(const Shard& shard, UserId user, const ConversationId& conversation) {
  const std::optional<CachedRow> row = shard.machine.peek(keys::index(shard.id, user, conversation));
  state::Index entry;
  if (!row || !entry.ParseFromString(row->value.value_or(""))) return std::nullopt;
  return entry.head();
}

}  // namespace

void EventPolls::serve(Now now, Shard& shard, const Asker& asker, UserId bot, const peer::ApiQuery::Poll& query,
                       Outputs& out) {
  if (!is_valid(bot) || node_.router().of_user(bot).shard != shard.id)
    return node_.refuse(now, asker, client::INVALID_ARGUMENT, "a poll must name a user of its own shard", out);
  if (shard.machine.level() < levels::organizations)
    return node_.refuse(now, asker, client::UNAVAILABLE, shard::no_administration_yet, out);
  const Poll poll{asker, query, now.mono + milliseconds(std::int64_t{query.wait_ms()})};
  read_queue(now, shard, {bot, ++last_number_}, poll, out);
}

void EventPolls::read_queue(Now now, Shard& shard, const Key& key, const Poll& poll, Outputs& out) {
  const auto again = [this, &shard, key, poll](Now then, Outputs& more) { read_queue(then, shard, key, poll, more); };
  if (!node_.fresh(now, shard, poll.asker, again, out)) return;
  const UserId bot = key.first;
  const std::string first = shard::pending_key(shard.id, bot, "");
  const std::string middle = first + poll.query.after() + '\0';
  std::vector<RangeRead> ranges{RangeRead::row(keys::device(shard.id, bot, DeviceId(poll.query.device()))),
                                RangeRead::row(keys::account(shard.id, bot)),
                                {middle, keys::prefix_end(first), bounds::poll_conversations_max},
                                {first, middle, bounds::poll_conversations_max}};
  std::map<ConversationId, Owed> updates;
  shard.leading->notify.pending(bot, updates);
  Heads uncommitted;
  for (const auto& [conversation, update] : updates) {
    if (update.head == 0) continue;
    uncommitted.emplace_back(conversation, update.head);
    if (uncommitted.size() > bounds::poll_conversations_max) break;  // the last one only shows that there are more
    ranges.push_back(RangeRead::row(keys::index(shard.id, bot, conversation)));
    ranges.push_back(RangeRead::row(shard::pending_key(shard.id, bot, conversation.bytes())));
  }
  const auto then = [this, &shard, key, uncommitted](Now later, ReadDone& done, Outputs& more) {
    take_queue(later, shard, key, uncommitted, done, more);
  };
  if (!node_.read(std::move(ranges), then, out))
    return node_.refuse(now, poll.asker, client::UNAVAILABLE, too_many_reads, out, 500);
  const bool is_new = polls_.emplace(key, Poll{poll.asker, poll.query, poll.expires}).second;
  CHASQUI_ASSERT(is_new, "a poll has one read at a time");
}

void EventPolls::take_queue(Now now, Shard& shard, const Key& key, const Heads& uncommitted, const ReadDone& done,
                            Outputs& out) {
  const auto found = polls_.extract(key);
  if (!found) return;  // the leadership has ended
  const Poll& poll = found.mapped();
  if (done.results.size() < PollUncommitted)
    return node_.refuse(now, poll.asker, client::UNAVAILABLE, too_many_reads, out, 500);
  if (done.results[PollToken].rows.empty()) {
    return node_.refuse(now, poll.asker, client::UNAUTHENTICATED, "the token has been revoked: create a new bot token",
                        out);
  }
  if (!shard::polls_for_events(parsed_or_empty<state::Account>(done, PollAccount))) {
    return node_.refuse(now, poll.asker, client::FAILED_PRECONDITION,
                        "this bot's events go to its outgoing webhook: remove the webhook to poll instead", out);
  }
  peer::ApiRows queue = empty_queue(shard);
  add_stored_backlogs(done.results[PollRecordsAfter], queue);
  add_stored_backlogs(done.results[PollRecordsBefore], queue);
  if (uncommitted.size() > bounds::poll_conversations_max) queue.set_more(true);
  for (std::size_t i = 0; i < std::min<std::size_t>(uncommitted.size(), bounds::poll_conversations_max); ++i) {
    const auto& [conversation, head] = uncommitted[i];
    const std::uint64_t indexed = parsed_or_empty<state::Index>(done, PollUncommitted + 2 * i).head();
    const auto record = parsed_or_empty<records::Record>(done, PollUncommitted + 2 * i + 1);
    if (head > indexed)
      add_backlog(conversation.str(), record.pending().is_for_polling() ? record.pending().done() : indexed, head,
                  queue);
  }
  if (!queue.backlogs().empty() || queue.more() || poll.query.wait_ms() == 0)
    return node_.respond(now, poll.asker, std::move(queue), out);
  poll.is_outdated ? read_queue(now, shard, key, poll, out) : wait(now, key, poll, out);
}

void EventPolls::wait(Now now, const Key& key, Poll poll, Outputs& out) {
  poll.is_waiting = true;
  polls_.emplace(key, std::move(poll));
  std::vector<Key> waiting;
  for (auto other = polls_.lower_bound({key.first, 0}); other != polls_.end() && other->first.first == key.first;) {
    if (other->second.is_waiting && other->second.expires <= now.mono) {
      other = polls_.erase(other);
      continue;
    }
    if (other->second.is_waiting) waiting.push_back(other->first);
    ++other;
  }
  const std::uint64_t count_max = node_.limits().polls_bot_max;
  if (waiting.size() <= count_max) return;
  out.emplace_back(limit_reached(LimitId::polls_bot_max));
  const Asker oldest = polls_.extract(waiting.front()).mapped().asker;
  node_.refuse(now, oldest, client::RESOURCE_EXHAUSTED,
               absl::StrCat("more than ", count_max, " polls of this bot are waiting: run one at a time"), out, 1'000);
}

std::vector<std::pair<EventPolls::Key, EventPolls::Poll>> EventPolls::wake(Now now, UserId bot) {
  std::vector<std::pair<Key, Poll>> woken;
  for (auto poll = polls_.lower_bound({bot, 0}); poll != polls_.end() && poll->first.first == bot;) {
    if (!poll->second.is_waiting) {
      (poll++)->second.is_outdated = true;
      continue;
    }
    if (poll->second.expires > now.mono) woken.emplace_back(poll->first, std::move(poll->second));
    poll = polls_.erase(poll);
  }
  return woken;
}

void EventPolls::announce(Now now, Shard& shard, const peer::NotifyBatch& batch, Outputs& out) {
  if (polls_.empty()) return;
  for (const peer::NotifyItem& item : batch.items()) {
    if (item.head() == 0) continue;
    if (item.users().empty()) announce(now, shard, UserId(item.user()), item, out);
    for (const std::uint64_t user : item.users()) announce(now, shard, UserId(user), item, out);
  }
}

// A poll waits only while all events in the index are confirmed. The one that follows them is thus the whole queue.
void EventPolls::announce(Now now, Shard& shard, UserId bot, const peer::NotifyItem& item, Outputs& out) {
  const auto conversation = ConversationId::parse(item.conversation());
  if (!conversation) return;
  for (const auto& [key, poll] : wake(now, bot)) {
    if (item.event().empty() || cached_index_head(shard, bot, *conversation) != item.head() - 1) {
      read_queue(now, shard, key, poll, out);
      continue;
    }
    peer::ApiRows queue = empty_queue(shard);
    add_backlog(item.conversation(), item.head() - 1, item.head(), queue);
    queue.mutable_backlogs(0)->set_event(item.event());
    node_.respond(now, poll.asker, std::move(queue), out);
  }
}

void EventPolls::review(Now now, Shard& shard, UserId user, Outputs& out) {
  for (const auto& [key, poll] : wake(now, user)) read_queue(now, shard, key, poll, out);
}

void EventPolls::before_confirming(Now now, Shard& shard, const log::FinishWork& confirmation) {
  std::map<ConversationId, Owed> updates;
  shard.leading->notify.pending(UserId(confirmation.user()), updates);
  const auto update = updates.find(ConversationId::parse(confirmation.conversation()).value_or(ConversationId()));
  if (update == updates.end()) return;
  log::Command command;
  log::IndexMark& mark = *command.mutable_notify()->add_marks();
  mark.set_user(confirmation.user());
  mark.set_conversation(confirmation.conversation());
  update->second.put(mark);
  // The update is merged again when its turn comes. If this copy is refused, the bot gets the events a second time.
  (void)node_.enqueue(shard, command, Proposer(), now, MonoTime::never(), false);
}

void EventPolls::follows(Now now, ShardId shard, Outputs& out) {
  std::vector<Asker> askers;
  for (auto poll = polls_.begin(); poll != polls_.end();) {
    if (node_.router().of_user(poll->first.first).shard != shard) {
      ++poll;
      continue;
    }
    askers.push_back(poll->second.asker);
    poll = polls_.erase(poll);
  }
  for (const Asker& asker : askers) node_.respond(now, asker, moved_from(node_.router(), shard), out);
}

void EventPolls::check_invariants() const {
  std::map<UserId, std::uint64_t> waiting;
  for (const auto& [key, poll] : polls_) {
    CHASQUI_ASSERT(node_.router().of_user(key.first).here, "a poll is kept only by the leader of its bot's shard");
    if (!poll.is_waiting) continue;
    CHASQUI_ASSERT(!poll.is_outdated && poll.query.wait_ms() > 0, "a poll waits only after a current, empty read");
    const std::uint64_t count = ++waiting[key.first];
    CHASQUI_ASSERT(count <= node_.limits().polls_bot_max, "a further poll of a bot ends its oldest");
  }
}

}  // namespace chasqui
