// The inbox's gaps: which conversations lack something, and the History requests that fill them.
#include <algorithm>

#include "absl/strings/str_cat.h"
#include "core/base/bounds.h"
#include "core/base/check.h"
#include "core/client/inbox.h"

namespace chasqui::client {

bool Inbox::wants(const ConversationId& conversation, const Lane& lane) const {
  return fetch_ && (lane.head > lane.journaled || verifying_.contains(conversation));
}

void Inbox::want(const ConversationId& conversation, Lane& lane) {
  if (!wants(conversation, lane)) {
    behind_.erase(conversation);
    retries_.clear(conversation);
    lane.failures = 0;
    return;
  }
  behind_.insert(conversation);
  if (lane.fetching || lane.queued || lane.failures > 0) return;  // after a failure its timer queues it
  lane.queued = true;
  queue_.push_back(conversation);
}

std::optional<Fetch> Inbox::next_fetch(MonoTime now) {
  while (const auto due = expectations_.pop_due(now)) {
    Lane& lane = lanes_[*due];
    note_head(*due, lane.expected);
  }
  while (const auto due = retries_.pop_due(now)) {
    Lane& lane = lanes_[*due];
    if (lane.fetching || lane.queued) continue;
    lane.queued = true;
    queue_.push_back(*due);
  }
  if (now < paused_until_ || fetching_ >= fetches_max || !has_room(2)) return std::nullopt;
  while (!queue_.empty()) {
    const ConversationId conversation = queue_.front();
    queue_.pop_front();
    Lane& lane = lanes_[conversation];
    lane.queued = false;
    if (!wants(conversation, lane)) continue;
    std::uint64_t limit = fetch_events_max;
    if (!lane.above_gap.empty() && lane.above_gap.begin()->first > lane.journaled.next()) {
      limit = std::min(limit, lane.above_gap.begin()->first.value() - lane.journaled.value() - 1);
    }
    // Hundreds of quiet conversations would otherwise use up the rate of pages, which the open one needs.
    if (recent_events_ != 0 && lane.head.value() <= lane.journaled.value() + bounds::small_page_events_max)
      limit = std::min(limit, bounds::small_page_events_max);
    lane.fetching = true;
    lane.head_since_fetch = Seq();
    ++fetching_;
    if (const auto search = verifying_.find(conversation); search != verifying_.end()) {
      return Fetch{conversation, search->second.below(), search->second.limit(), true, true};
    }
    if (const std::optional<Fetch> skipping = skipping_fetch(conversation, lane)) return skipping;
    return Fetch{conversation, lane.journaled, static_cast<std::uint32_t>(limit)};
  }
  return std::nullopt;
}

MonoTime Inbox::next_deadline(MonoTime now) const {
  MonoTime next = earlier(expectations_.next(), retries_.next());
  if (!queue_.empty() && paused_until_ > now) next = earlier(next, paused_until_);
  return next;
}

absl::Status Inbox::on_page(const ConversationId& conversation, const HistoryPage& page, MonoTime now) {
  Lane& lane = lanes_[conversation];
  CHASQUI_ASSERT(lane.fetching && fetching_ > 0, "a page belongs to a fetch that is outstanding");
  lane.fetching = false;
  --fetching_;
  if (verifying_.contains(conversation)) {
    verify(conversation, lane, page, now);
    return absl::OkStatus();
  }
  if (lane.is_skipping && needs_order_(conversation)) {
    lane.failures = 0;
    want(conversation, lane);
    return absl::OkStatus();
  }
  lane.trail.note_restore_point(page);
  const Seq before = lane.journaled;
  if (lane.is_skipping && !page.events().empty()) skip_to(conversation, lane, page.events(0));
  int hidden = 0;
  for (const Event& event : page.events()) {
    if (lane.is_skipping && Seq(event.seq()) <= before) continue;
    if (absl::Status status = pass_hidden(conversation, lane, page, hidden); !status.ok()) return status;
    if (event.seq() > lane.journaled.value() + 1 && has_room(1)) {
      return absl::InvalidArgumentError(absl::StrCat("a history page of conversation ", conversation.hex(),
                                                     " is missing event ", lane.journaled.value() + 1));
    }
    if (absl::Status status = on_event(conversation, event); !status.ok()) return status;
  }
  if (absl::Status status = pass_hidden(conversation, lane, page, hidden); !status.ok()) return status;
  // A page is read when it is asked, and sees all that was accepted before: a head above it that we were told before we
  // asked was never there, or is gone.
  lane.head = std::max({Seq(page.head()), lane.head_since_fetch, lane.journaled});
  if (!lane.above_gap.empty()) lane.head = std::max(lane.head, lane.above_gap.rbegin()->first);
  if (lane.journaled > before || !wants(conversation, lane) || !has_room(2)) {
    lane.failures = 0;
    want(conversation, lane);
    if (!lane.is_skipping) prefer(conversation);  // It has checked the chain, and keeps its turn.
  } else {
    retry(conversation, lane, now, 0);
  }
  return absl::OkStatus();
}

// Passes over events that never come: those of a group while this user was no member, and those below the floor.
absl::Status Inbox::pass_hidden(const ConversationId& conversation, Lane& lane, const HistoryPage& page, int& at) {
  for (; at < page.hidden_size() && page.hidden(at).from() <= lane.journaled.value() + 1; ++at) {
    const SeqRange& range = page.hidden(at);
    const bool may_hide = conversation.is_group() || range.to() <= page.floor();
    if (!may_hide || range.from() == 0 || range.to() < range.from() || range.to() > page.head()) {
      return absl::InvalidArgumentError(absl::StrCat("a history page of conversation ", conversation.hex(),
                                                     " has the invalid hidden range ", range.from(), " to ", range.to(),
                                                     " with head ", page.head()));
    }
    if (!has_room(1)) return absl::OkStatus();
    if (range.to() > lane.journaled.value()) pass(conversation, lane, Seq(range.to()));
  }
  return absl::OkStatus();
}

JournalRecord Inbox::position_record(const ConversationId& conversation, const Lane& lane) {
  JournalRecord record;
  record.mutable_position()->set_conversation(conversation.str());
  record.mutable_position()->set_taken(lane.journaled.value());
  record.mutable_position()->set_shown(lane.shown.value());
  lane.trail.save(*record.mutable_position());
  return record;
}

void Inbox::pass(const ConversationId& conversation, Lane& lane, Seq to) {
  CHASQUI_ASSERT(to > lane.journaled, "passing over moves forward");
  lane.journaled = to;
  unsynced_.push_back({journal_.write(position_record(conversation, lane)), conversation, to, 0, true});
  while (!lane.above_gap.empty() && lane.above_gap.begin()->first <= to) forget(lane, lane.above_gap.begin()->first);
  take_what_follows(conversation, lane);
}

void Inbox::on_fetch_error(const ConversationId& conversation, const Error& error, MonoTime now) {
  Lane& lane = lanes_[conversation];
  CHASQUI_ASSERT(lane.fetching && fetching_ > 0, "an error belongs to a fetch that is outstanding");
  lane.fetching = false;
  --fetching_;
  if (error.code() == PERMISSION_DENIED || error.code() == NOT_FOUND) {
    if (verifying_.contains(conversation)) return verify(conversation, lane, HistoryPage(), now);
    // Not ours to see (any more): nothing there is missing, until a new head is told.
    lane.head = lane.journaled;
    want(conversation, lane);
    return;
  }
  if (error.code() == RESOURCE_EXHAUSTED) {
    const Duration pause = std::max(full_jitter(random_, retry_base_, retry_cap_, 0),
                                    milliseconds(std::min<std::int64_t>(error.retry_after_ms(), 3'600'000)));
    paused_until_ = std::max(paused_until_, now + pause);
  }
  if (!wants(conversation, lane)) return want(conversation, lane);  // it was pushed meanwhile: nothing is repeated
  retry(conversation, lane, now, error.retry_after_ms());
}

void Inbox::retry(const ConversationId& conversation, Lane& lane, MonoTime now, std::uint32_t retry_after_ms) {
  const Duration jitter = full_jitter(random_, retry_base_, retry_cap_, lane.failures);
  const Duration advised = milliseconds(std::min<std::int64_t>(retry_after_ms, 3'600'000));
  if (lane.failures < 30) ++lane.failures;
  retries_.set(conversation, now + std::max(jitter, advised));
}

void Inbox::on_connected() {
  for (const ConversationId& conversation : behind_) {
    Lane& lane = lanes_[conversation];
    lane.failures = 0;
    if (lane.queued) continue;
    lane.queued = true;
    queue_.push_back(conversation);
  }
}

void Inbox::on_connection_lost() {
  for (auto& [conversation, lane] : lanes_) {
    if (lane.expected > lane.head) lane.head = lane.expected;  // its push will not come any more
    lane.fetching = lane.queued = lane.is_chain_checked = false;
    lane.failures = 0;
    if (wants(conversation, lane)) behind_.insert(conversation);
  }
  queue_.clear();
  retries_.clear_all();
  expectations_.clear_all();
  fetching_ = 0;
  paused_until_ = MonoTime{};
}

// --------------------------------------------------------------------------------------------------------- journal

absl::Status Inbox::replay(const ConversationId& conversation, const JournalTaken& record, Event& event) {
  Lane* lane = lane_of(conversation);
  if (lane == nullptr || !event.ParseFromString(record.event())) {
    return absl::InvalidArgumentError(absl::StrCat("journal: an event of conversation ", conversation.hex(),
                                                   " cannot be decoded: the file is damaged or is not a journal"));
  }
  if (event.seq() <= lane->taken.value()) return absl::OkStatus();  // said before
  if (event.seq() != lane->taken.value() + 1) {
    return absl::InvalidArgumentError(absl::StrCat("journal: event ", event.seq(), " of conversation ",
                                                   conversation.hex(), " follows ", lane->taken.value(),
                                                   ": records are missing in between"));
  }
  lane->taken = lane->journaled = Seq(event.seq());
  lane->head = std::max(lane->head, lane->taken);
  lane->kept.push_back(event);
  lane->trail.add(event);
  note_erasure(*lane, event);
  return absl::OkStatus();
}

absl::Status Inbox::replay(const ConversationId& conversation, const JournalPosition& record) {
  Lane* lane = lane_of(conversation);
  if (lane == nullptr || record.shown() > record.taken()) {
    return absl::InvalidArgumentError(absl::StrCat(
        "journal: conversation ", conversation.hex(), " is marked as shown up to event ", record.shown(),
        ", but was received only up to event ", record.taken(), ": the file is damaged or is not a journal"));
  }
  if (lane->journaled == Seq()) lane->shown_elsewhere = Seq(record.shown());  // a journal that was compacted begins so
  // A lower one goes back (keeping what is below), a higher one is a compaction, which keeps its events after it.
  lane->taken = lane->journaled = lane->head = Seq(record.taken());
  lane->shown = Seq(record.shown());
  lane->trail.load(record);
  holds_erased_ = holds_erased_ || record.is_rewind();
  while (!lane->kept.empty() && lane->kept.back().seq() > record.taken()) lane->kept.pop_back();
  while (!lane->kept.empty() && lane->kept.front().seq() <= record.shown()) lane->kept.pop_front();
  return absl::OkStatus();
}

void Inbox::replay(const ConversationId& conversation, const JournalShown& record) {
  const auto it = lanes_.find(conversation);
  if (it == lanes_.end()) return;
  Lane& lane = it->second;
  lane.shown = std::max(lane.shown, std::min(Seq(record.seq()), lane.taken));
  while (!lane.kept.empty() && lane.kept.front().seq() <= lane.shown.value()) lane.kept.pop_front();
}

void Inbox::compact(std::vector<JournalRecord>& out) const {
  for (const auto& [conversation, lane] : lanes_) {
    if (lane.journaled == Seq()) continue;
    JournalPosition& position = *out.emplace_back().mutable_position();
    position.set_conversation(conversation.str());
    position.set_taken(lane.shown.value());
    position.set_shown(lane.shown.value());
    lane.trail.save(position);
    Seq at = lane.shown;
    const auto pass_to = [&](Seq seq) {  // what is hidden between two that are kept
      if (seq <= at) return;
      JournalPosition& passed = *out.emplace_back().mutable_position();
      passed.set_conversation(conversation.str());
      passed.set_taken(seq.value());
      passed.set_shown(lane.shown.value());
      lane.trail.save(passed);
      at = seq;
    };
    for (const Event& event : lane.kept) {
      pass_to(Seq(event.seq() - 1));
      at = Seq(event.seq());
      JournalTaken& taken = *out.emplace_back().mutable_taken();
      taken.set_conversation(conversation.str());
      event.SerializeToString(taken.mutable_event());
    }
    pass_to(lane.journaled);
  }
}

}  // namespace chasqui::client
