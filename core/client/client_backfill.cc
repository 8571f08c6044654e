// Connects the gaps of the inbox, and their backfill, with the rest of the client.
#include <algorithm>
#include <utility>
#include <vector>

#include "core/client/client_impl.h"

namespace chasqui::client {

void ClientImpl::mark_backfilled(Now now, std::uint64_t ticket, Outputs& out) {
  if (const auto conversation = backfill_.on_stored(ticket, now.mono)) acks_.on_gap_shrunk(*conversation, now.mono);
  pump(now, out);
}

void ClientImpl::extend_history(Now now, bool is_extending, Outputs& out) {
  backfill_.set_extending(is_extending);
  pump(now, out);
}

void ClientImpl::prefer(Now now, const ConversationId& conversation, Outputs& out) {
  inbox_.prefer(conversation);
  backfill_.prefer(conversation);
  pump(now, out);
}

void ClientImpl::mark_missing(Now now, const ConversationId& conversation, Seq first, Seq last, Outputs& out) {
  last = std::min(last, inbox_.taken(conversation));
  if (first && first <= last) {
    gaps_.add(conversation, {first, last});
    backfill_.on_gap(conversation);
    receipts_.on_gap(conversation);
  }
  pump(now, out);
}

// A crash can come between the records of a gap and of the position above it.
void ClientImpl::resume_backfill() {
  std::vector<ConversationId> conversations;
  for (const auto& [conversation, ranges] : gaps_.all()) conversations.push_back(conversation);
  for (const ConversationId& conversation : conversations) {
    gaps_.truncate(conversation, inbox_.taken(conversation));
    backfill_.on_gap(conversation);
    receipts_.on_gap(conversation);
  }
}

absl::Status ClientImpl::replay_gaps(const ConversationId& conversation, const JournalGaps& record) {
  for (const Event& deletion : record.deletions()) inbox_.on_backfilled_deletion(conversation, deletion);
  return gaps_.replay(conversation, record);
}

void ClientImpl::report_skips(Outputs& out) {
  for (const Skip& skip : inbox_.take_skips()) {
    backfill_.on_gap(skip.conversation);
    receipts_.on_gap(skip.conversation);
    ask_for_watermark(skip.conversation);
    out.skips.push_back(skip);
  }
}

// Another device of the user may have received the gap already, which makes it optional.
void ClientImpl::ask_for_watermark(const ConversationId& conversation) {
  if (gaps_.complete_up_to(conversation, acks_.delivered_confirmed(conversation))) acks_.ask(conversation);
}

void ClientImpl::request_backfill(MonoTime now) {
  const std::uint64_t urgent = requests_.count(Asked::Sync) + requests_.count(Asked::Probe) +
                               requests_.count(Asked::History) + requests_.count(Asked::CallCheck);
  if (urgent > 0 || inbox_.is_verifying() || inbox_.has_queued_fetches()) return;
  if (const auto fetch = backfill_.next_fetch(now)) request_history(now, Asked::Backfill, *fetch);
}

bool ClientImpl::on_backfill_page(MonoTime now, const HistoryPage& page, Outputs& out) {
  absl::StatusOr<std::optional<Backfilled>> result = backfill_.on_page(page, now);
  if (!result.ok() || !result->has_value()) return result.ok();
  Backfilled& filled = out.backfills.emplace_back(**std::move(result));
  bool has_new_own = false;
  for (Event& event : filled.events) {
    const Seq seq(event.seq());
    (void)expire_copy(event, clock_.at({now, own_wall_}));
    if (event.about().kind() == About::DELETION) inbox_.on_backfilled_deletion(filled.conversation, event);
    if (config_.takes_calls && !event.has_about()) phone_.on_event(call_context(now), filled.conversation, event);
    count(filled.conversation, event, false, out);  // The events above the gap may all be reactions.
    if (UserId(event.sender()) != identity_.credentials().user) continue;
    receipts_.on_late_event(filled.conversation, seq);
    has_new_own |= receipts_.on_own_event(filled.conversation, seq);
  }
  // No replay will bring these events.
  if (has_new_own) journal_.write(marks_record(filled.conversation));
  if (auto record = unread_.take_unrecorded(filled.conversation)) journal_.write(*record);
  return true;
}

}  // namespace chasqui::client
