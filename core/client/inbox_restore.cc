// The part of the inbox that follows a restored server.
#include <algorithm>

#include "core/base/check.h"
#include "core/client/inbox.h"

namespace chasqui::client {

std::optional<Fetch> Inbox::probe(std::int64_t after_ms) {
  const auto newest = std::max_element(lanes_.begin(), lanes_.end(), [](const auto& a, const auto& b) {
    return a.second.trail.time_ms() < b.second.trail.time_ms();
  });
  if (newest == lanes_.end() || !newest->second.trail.last() || wants(newest->first, newest->second))
    return std::nullopt;
  if (newest->second.trail.time_ms() <= after_ms) return std::nullopt;
  probed_ = newest->second.trail.last();
  return Fetch{newest->first, probed_.next(), 1, true, true};
}

void Inbox::on_probe(const ConversationId& conversation, const HistoryPage& page) {
  const Lane& lane = lanes_[conversation];
  has_diverged_ = has_diverged_ || Seq(page.head()) < probed_;
  for (const Event& event : page.events())
    has_diverged_ = has_diverged_ || lane.trail.contradicts(event, lane.journaled);
}

void Inbox::verify_all(HistoryEpoch epoch) {
  if (!fetch_) return;
  verifying_.clear();
  for (auto& [conversation, lane] : lanes_) {
    while (!lane.above_gap.empty()) forget(lane, lane.above_gap.begin()->first);
    lane.head = lane.journaled;
    lane.expected = Seq();
    if (lane.journaled) verifying_.emplace(conversation, ForkSearch(lane.journaled, epoch));
    want(conversation, lane);
  }
}

void Inbox::verify(const ConversationId& conversation, Lane& lane, const HistoryPage& page, MonoTime now) {
  if (lane.journaled != lane.taken) return retry(conversation, lane, now, 0);  // the journal must catch up first
  if (const std::optional<Seq> shared = verifying_.at(conversation).on_page(lane.trail, page)) {
    verifying_.erase(conversation);
    lane.trail.note_restore_point(page);
    const bool is_rewind = *shared < lane.journaled;
    if (is_rewind) go_back(lane, *shared);
    JournalRecord record = position_record(conversation, lane);
    record.mutable_position()->set_is_rewind(is_rewind);
    journal_.write(record);
    lane.head = std::max({Seq(page.head()), lane.head_since_fetch, lane.journaled});
  }
  lane.failures = 0;
  want(conversation, lane);
}

void Inbox::go_back(Lane& lane, Seq last) {
  CHASQUI_ASSERT(lane.journaled == lane.taken && last < lane.taken, "a rewind starts from a durable position");
  lane.taken = lane.journaled = last;
  lane.shown = std::min(lane.shown, last);
  lane.shown_elsewhere = std::min(lane.shown_elsewhere, last);
  while (!lane.kept.empty() && lane.kept.back().seq() > last.value()) lane.kept.pop_back();
  lane.trail.truncate(last);
  holds_erased_ = true;  // nobody could delete the lost events from the journal any more
}

}  // namespace chasqui::client
