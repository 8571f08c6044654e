#include "core/fanout/feed.h"

#include <algorithm>
#include <map>
#include <memory>
#include <utility>

#include "absl/container/inlined_vector.h"
#include "core/base/check.h"
#include "core/base/points.h"

namespace chasqui::fanout {

namespace {

// Returns a copy of `frame` and moves the events into it. They are sent only once: a resent batch carries the heads.
peer::NotifyBatch take_events(peer::NotifyBatch& frame) {
  absl::InlinedVector<std::unique_ptr<std::string>, 8> events;
  for (peer::NotifyItem& item : *frame.mutable_items()) events.emplace_back(item.release_event());
  peer::NotifyBatch copy = frame;
  int next = 0;
  for (std::unique_ptr<std::string>& event : events) copy.mutable_items(next++)->set_allocated_event(event.release());
  return copy;
}

}  // namespace

Feed::Feed(ShardId shard, ShardCount shards, const Limits& limits, std::uint64_t last_batch)
    : shard_(shard), shards_(shards), limits_(limits), unparking_(limits), last_batch_(last_batch) {}

void Feed::lead(RaftTerm term, RaftIndex cursor, RaftIndex last) {
  CHASQUI_ASSERT(term, "who leads does so in a term");
  CHASQUI_ASSERT(cursor <= last, "the cursor stands at a row, or before all");
  forget_all();
  leads_ = true;
  term_ = term;
  cursor_ = cursor;
  last_ = last;
  unread_from_ = cursor;
  unread_to_ = last;
  unparking_.lead();
}

void Feed::forget_all() {
  reading_ = false;
  rows_.clear();
  open_.clear();
  sent_.clear();
  due_.clear();
  destinations_.clear();
  parking_.clear();
  unparking_.clear();
  kept_event_bytes_ = 0;
  outstanding_ = 0;
  rows_done_ = 0;
  unread_from_ = unread_to_ = RaftIndex();
}

Feed::Batch& Feed::batch_for(ShardId destination) {
  Batch& batch = open_[destination];
  if (batch.frame.batch() == 0) {
    batch.frame.set_from_shard(static_cast<std::uint32_t>(shard_.value()));
    batch.frame.set_to_shard(static_cast<std::uint32_t>(destination.value()));
    batch.frame.set_from_term(term_.value());
    batch.frame.set_batch(++last_batch_);
  }
  return batch;
}

Feed::Batch& Feed::batch_with_room(ShardId destination) {
  Batch& batch = batch_for(destination);
  if (batch.users < limits_.feed_batch_items_max) return batch;
  const std::uint64_t full = close(destination);
  send_at(full, sent_[full], MonoTime{});
  return batch_for(destination);
}

std::uint64_t Feed::close(ShardId destination) {
  const auto it = open_.find(destination);
  CHASQUI_ASSERT(it != open_.end(), "only an open batch is closed");
  const std::uint64_t id = it->second.frame.batch();
  const bool is_new = sent_.emplace(id, std::move(it->second)).second;
  CHASQUI_ASSERT(is_new, "no id is given twice");
  open_.erase(it);
  return id;
}

// ------------------------------------------------------------------------------------------------------ batches out

void Feed::send_at(std::uint64_t id, Batch& batch, MonoTime time) {
  due_.erase({batch.due, id});
  batch.due = time;
  due_.insert({time, id});
}

void Feed::find_silent(Now now) {
  silence_check_ = MonoTime::never();
  std::vector<ShardId> silent;
  for (const auto& [id, destination] : destinations_) {
    if (const MonoTime at = silent_at(id, destination); at <= now.mono) {
      silent.push_back(id);
    } else {
      silence_check_ = earlier(silence_check_, at);
    }
  }
  for (const ShardId destination : silent) fall_silent(destination);
}

void Feed::take_batches(Now now, std::vector<peer::NotifyBatch>& batches) {
  if (silence_check_ <= now.mono || sent_.empty()) find_silent(now);
  while (!open_.empty()) {
    const std::uint64_t id = close(open_.begin()->first);
    send_at(id, sent_[id], MonoTime{});
  }
  while (!due_.empty() && due_.begin()->first <= now.mono) {
    const std::uint64_t id = due_.begin()->second;
    Batch& batch = sent_[id];
    if (!batch.counted) {
      Destination& destination = destinations_[ShardId(batch.frame.to_shard())];
      if (destination.batches++ == 0) destination.heard_at = now.mono;
      silence_check_ = earlier(silence_check_, silent_at(ShardId(batch.frame.to_shard()), destination));
      batch.counted = true;
    }
    if (batch.left) CHASQUI_MARK("batch_resent");
    batches.push_back(take_events(batch.frame));
    kept_event_bytes_ -= std::exchange(batch.event_bytes, 0);
    batch.left = true;
    send_at(id, batch, now.mono + resend_after);
  }
  const std::size_t parked = batches.size();
  unparking_.take_batches(now, last_batch_, batches);
  for (std::size_t i = parked; i < batches.size(); ++i) {
    CHASQUI_MARK("parked_sent");
    batches[i].set_from_shard(static_cast<std::uint32_t>(shard_.value()));
    batches[i].set_from_term(term_.value());
  }
}

void Feed::not_sent(peer::NotifyBatch frame, Now now) {
  unparking_.not_sent(ShardId(frame.to_shard()), frame.batch(), now);
  const auto it = sent_.find(frame.batch());
  if (it == sent_.end()) return;
  std::uint64_t bytes = 0;
  for (const peer::NotifyItem& item : frame.items()) bytes += item.event().size();
  if (bytes == 0 || kept_event_bytes_ + bytes > limits_.feed_kept_event_bytes_max) return;
  CHASQUI_MARK("events_kept");
  it->second.frame = std::move(frame);
  it->second.event_bytes = bytes;
  it->second.left = false;
  kept_event_bytes_ += bytes;
}

void Feed::resend_to(ShardId id, Now now) {
  unparking_.returns(id);
  const auto destination = destinations_.find(id);
  if (destination == destinations_.end()) return;
  destination->second.silent = false;
  destination->second.heard_at = now.mono;
  for (auto& [batch_id, batch] : sent_) {
    if (batch.frame.to_shard() == id.value()) send_at(batch_id, batch, MonoTime{});
  }
}

// --------------------------------------------------------------------------------------------------------- answers

void Feed::acknowledged(const peer::NotifyAck& ack, Now now) {
  if (!leads_ || ack.from_term() != term_.value()) return;
  const ShardId from(ack.to_shard());
  unparking_.answers(from);
  if (const auto it = destinations_.find(from); it != destinations_.end()) {
    it->second.silent = false;
    it->second.heard_at = now.mono;
  }
  for (const std::uint64_t named : ack.batches()) {
    // By position: the oldest one that went to that shard, whichever was meant.
    std::uint64_t id = named;
    if (CHASQUI_CANARY("ack_position")) {
      const auto oldest = std::find_if(
          sent_.begin(), sent_.end(), [&](const auto& sent) { return sent.second.frame.to_shard() == ack.to_shard(); });
      if (oldest != sent_.end()) id = oldest->first;
    }
    unparking_.acknowledged(from, id);
    const auto it = sent_.find(id);
    if (it == sent_.end() || it->second.frame.to_shard() != ack.to_shard()) continue;
    const Batch& done = it->second;
    for (std::size_t i = 0; i < done.rows.size(); ++i) {
      const auto told = static_cast<std::uint64_t>(done.frame.items(static_cast<int>(i)).users_size());
      settle(done.rows[i], std::max<std::uint64_t>(1, told));
    }
    forget(it);
  }
  if (const auto it = destinations_.find(from); it != destinations_.end() && it->second.batches == 0) {
    destinations_.erase(it);
  }
}

void Feed::forget(Batches::iterator it) {
  Batch& batch = it->second;
  if (batch.counted) --destinations_[ShardId(batch.frame.to_shard())].batches;
  CHASQUI_ASSERT(batch.event_bytes <= kept_event_bytes_, "a batch's kept events are counted");
  kept_event_bytes_ -= batch.event_bytes;
  due_.erase({batch.due, it->first});
  sent_.erase(it);
}

void Feed::settle(RaftIndex index, std::uint64_t items) {
  const auto row = rows_.find(index);
  CHASQUI_ASSERT(row != rows_.end() && row->second >= items, "an outstanding item belongs to an outstanding row");
  outstanding_ -= items;
  row->second -= items;
  if (row->second > 0) return;
  rows_.erase(row);
  ++rows_done_;
}

// --------------------------------------------------------------------------------------------------------- parking

bool Feed::is_silent(ShardId destination) const {
  const auto it = destinations_.find(destination);
  return it != destinations_.end() && it->second.silent;
}

// Our own shard cannot be silent alone: what would park its marks is in the log that its marks wait for.
MonoTime Feed::silent_at(ShardId id, const Destination& destination) const {
  if (destination.silent || destination.batches == 0 || id == shard_) return MonoTime::never();
  if (CHASQUI_CANARY("dead_shard_jams")) return MonoTime::never();
  return destination.heard_at + silent_after;
}

void Feed::fall_silent(ShardId id) {
  CHASQUI_MARK("destination_silent");
  destinations_[id].silent = true;
  if (open_.contains(id)) (void)close(id);
  for (auto it = sent_.begin(); it != sent_.end();) {
    const auto batch = it++;
    if (batch->second.frame.to_shard() != id.value()) continue;
    for (int i = 0; i < batch->second.frame.items_size(); ++i) {
      const peer::NotifyItem& item = batch->second.frame.items(i);
      const RaftIndex row = batch->second.rows[static_cast<std::size_t>(i)];
      if (item.users().empty()) park(UserId(item.user()), item.conversation(), Owed::of(item), row);
      for (const std::uint64_t user : item.users()) park(UserId(user), item.conversation(), Owed::of(item), row);
    }
    const std::uint64_t next = it == sent_.end() ? 0 : it->first;
    forget(batch);
    it = next == 0 ? sent_.end() : sent_.find(next);
  }
}

void Feed::park(UserId user, const std::string& conversation, const Owed& owed, RaftIndex row) {
  const auto id = ConversationId::parse(conversation);
  if (!id) return settle(row, 1);  // nobody would take it
  parking_.add(user, *id, owed, row);
}

void Feed::park_applied(const log::Park& command) {
  for (const RaftIndex row : parking_.applied()) settle(row, 1);
  for (const log::IndexMark& mark : command.marks()) {
    const auto conversation = ConversationId::parse(mark.conversation());
    if (conversation) unparking_.written(Owed::of(mark).destination(UserId(mark.user()), *conversation, shards_));
  }
}

void Feed::parked_read(const ParkedRead& read, const std::vector<ParkedRow>& rows, bool more) {
  if (!leads_ || unparking_.rows_read(read, rows, more)) return;
  // Nothing is owed to it any more, so it has nothing to answer to.
  if (is_silent(ShardId(read.destination))) destinations_.erase(ShardId(read.destination));
}

bool Feed::owes(ShardId destination) const {
  return destinations_.contains(destination) || unparking_.knows(destination);
}

void Feed::rows_read(const std::vector<StoredRow>& rows, bool more) {
  if (!leads_) return;
  reading_ = false;
  for (const StoredRow& row : rows) {
    if (row.index <= unread_from_ || row.index > unread_to_) continue;
    if (!room()) {  // what remains is read again when there is
      more = true;
      break;
    }
    for (const state::FeedItem& item : row.feed.items()) {
      if (item.user() != 0) {
        add_item(row.index, item, nullptr);
        continue;
      }
      const auto members = row.members.find(item.conversation());
      if (members == row.members.end()) continue;
      add_group_item(row.index, item.conversation(), index_marks_of(item), members->second, nullptr);
    }
    unread_from_ = row.index;
  }
  // Not all of what is unread now: what was added meanwhile was not there yet for this read to find.
  const RaftIndex read_to = CHASQUI_CANARY("owed_amid_reading_lost") ? unread_to_ : reading_to_;
  if (!more) unread_from_ = std::max(unread_from_, read_to);
}

RaftIndex Feed::movable() const {
  if (!leads_) return cursor_;
  if (CHASQUI_CANARY("cursor_early")) return std::max(cursor_, last_);
  if (!rows_.empty()) return std::max(cursor_, RaftIndex(rows_.begin()->first.value() - 1));
  if (unread_from_ < unread_to_ || reading_) return std::max(cursor_, unread_from_);
  return std::max(cursor_, last_);
}

void Feed::cursor_moved(RaftIndex cursor) {
  cursor_ = std::max(cursor_, cursor);
  rows_done_ = 0;
}

MonoTime Feed::batches_due() const {
  if (!leads_) return MonoTime::never();
  MonoTime due = due_.empty() ? MonoTime::never() : due_.begin()->first;
  if (!sent_.empty()) due = earlier(due, silence_check_);
  return earlier(due, unparking_.batches_due());
}

MonoTime Feed::next_deadline() const {
  if (!leads_) return MonoTime::never();
  return earlier(batches_due(), earlier(parking_.next_deadline(), unparking_.next_deadline()));
}

void Feed::check_invariants() const {
  CHASQUI_ASSERT(leads_ || (rows_.empty() && open_.empty() && sent_.empty()), "only a leader owes anything");
  CHASQUI_ASSERT(cursor_ <= last_, "the cursor passes no row that is still to come");
  const bool may_be_early = CHASQUI_CANARY("cursor_early");
  CHASQUI_ASSERT(rows_.empty() || rows_.begin()->first > cursor_ || may_be_early,
                 "nor one that is not wholly acknowledged or parked");
  CHASQUI_ASSERT(unread_from_ <= unread_to_, "rows are read from the oldest on");
  for (const auto& [destination, batch] : open_) {
    CHASQUI_ASSERT(destination.value() == batch.frame.to_shard(), "a batch is for one shard");
    CHASQUI_ASSERT(batch.frame.batch() > 0 && batch.frame.batch() <= last_batch_, "it has its number from the start");
    CHASQUI_ASSERT(batch.rows.size() == static_cast<std::size_t>(batch.frame.items_size()), "each item has its row");
    CHASQUI_ASSERT(batch.users <= limits_.feed_batch_items_max, "a full batch leaves");
    CHASQUI_ASSERT(!batch.counted && !batch.left && batch.event_bytes == 0, "and has not left before");
  }
  std::uint64_t items = 0;
  for (const auto& [row, outstanding] : rows_) {
    CHASQUI_ASSERT(outstanding > 0, "a row of which all is acknowledged is forgotten");
    items += outstanding;
  }
  CHASQUI_ASSERT(items == outstanding_, "each outstanding item belongs to one row");
  CHASQUI_ASSERT(rows_.empty() || rows_.rbegin()->first <= last_, "no row is newer than the last one");
  CHASQUI_ASSERT(unread_to_ <= last_, "what is to be read has been written");
  CHASQUI_ASSERT(!reading_ || reading_to_ <= unread_to_, "a read looks for what is unread");
  std::map<ShardId, std::uint64_t> counted;
  std::uint64_t event_bytes = 0;
  for (const auto& [id, batch] : sent_) {
    CHASQUI_ASSERT(due_.contains({batch.due, id}), "a batch is sent, or sent again");
    CHASQUI_ASSERT(batch.rows.size() == static_cast<std::size_t>(batch.frame.items_size()), "each item has its row");
    CHASQUI_ASSERT(id <= last_batch_, "ids are given in order");
    counted[ShardId(batch.frame.to_shard())] += batch.counted ? 1 : 0;
    event_bytes += batch.event_bytes;
  }
  CHASQUI_ASSERT(due_.size() == sent_.size(), "what is acknowledged is not sent again");
  CHASQUI_ASSERT(event_bytes == kept_event_bytes_, "events are kept for batches that could not leave");
  for (const auto& [id, batches] : counted) {
    CHASQUI_ASSERT(batches == 0 || destinations_.contains(id), "who was sent something is waited for");
  }
  for (const auto& [id, destination] : destinations_) {
    CHASQUI_ASSERT(destination.batches == counted[id], "a destination answers for the batches that went to it");
    CHASQUI_ASSERT(!destination.silent || (destination.batches == 0 && !open_.contains(id)),
                   "what a silent one is owed is parked");
    CHASQUI_ASSERT(id != shard_ || !destination.silent, "a shard hears itself");
  }
  parking_.check_invariants();
  unparking_.check_invariants();
}

}  // namespace chasqui::fanout
