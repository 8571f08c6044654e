// The part of the inbox that takes the newest events of a long backlog first (Config::recent_events).
#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/client/inbox.h"

namespace chasqui::client {

void Inbox::skip_backlogs(Gaps& gaps, std::uint32_t recent_events,
                          std::function<bool(const ConversationId&)> needs_order) {
  needs_order_ = std::move(needs_order);
  gaps_ = &gaps;
  recent_events_ = std::min<std::uint64_t>(recent_events, fetch_events_max);
}

void Inbox::prefer(const ConversationId& conversation) {
  const Lane* lane = find(conversation);
  if (recent_events_ == 0 || lane == nullptr || !lane->queued || queue_.front() == conversation) return;
  std::erase(queue_, conversation);
  queue_.push_front(conversation);
}

// A device with many conversations takes less of each, so that its first sync has about the same size.
std::uint64_t Inbox::recent_share() const {
  constexpr std::uint64_t full_shares = 16;
  return std::clamp(full_shares * recent_events_ / lanes_.size(), (recent_events_ + 15) / 16, recent_events_);
}

std::optional<Fetch> Inbox::skipping_fetch(const ConversationId& conversation, Lane& lane) {
  lane.is_skipping = false;
  if (recent_events_ == 0 || needs_order_(conversation)) return std::nullopt;
  const std::uint64_t backlog = lane.head.value() - lane.journaled.value();
  if (backlog <= (lane.journaled ? recent_events_ : recent_share())) return std::nullopt;
  // Only the next event shows whether the server's hash chain still continues the stored one.
  if (lane.journaled && !lane.is_chain_checked) return Fetch{conversation, lane.journaled, 1};
  lane.is_skipping = true;
  return Fetch{conversation, Seq(), static_cast<std::uint32_t>(recent_share()), true};
}

void Inbox::skip_to(const ConversationId& conversation, Lane& lane, const Event& first) {
  CHASQUI_ASSERT(gaps_ != nullptr, "only an inbox that records gaps skips");
  if (Seq(first.seq()) <= lane.journaled.next() || !check_event(first).ok() || !has_room(1)) return;
  const Gaps::Range gap{lane.journaled.next(), Seq(first.seq() - 1)};
  gaps_->add(conversation, gap);  // Its record comes first, so that no crash leaves the position without it.
  skips_.push_back({conversation, gap.first, gap.last, LogTime{first.time_ms()}});
  pass(conversation, lane, gap.last);
}

void Inbox::on_backfilled_deletion(const ConversationId& conversation, const Event& deletion) {
  if (Lane* lane = lane_of(conversation)) note_erasure(*lane, deletion);
}

}  // namespace chasqui::client
