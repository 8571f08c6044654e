#include "core/client/backfill.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/few.h"

namespace chasqui::client {
namespace {

constexpr std::uint64_t page_events_min = 16;
constexpr std::size_t overtaking_deletions_max = 1'024;
// These use a half and a quarter of the default rate of pages.
constexpr Duration required_pause_min = milliseconds(100);
constexpr Duration optional_pause_min = milliseconds(200);
// A live message can arrive behind a page, so a page must not occupy the line for longer.
constexpr Duration page_time_max = milliseconds(800);

Seq message_of(const Event& event) {
  return Seq(event.about().kind() == About::EDIT ? event.about().seq() : event.seq());
}

}  // namespace

void Backfill::on_gap(const ConversationId& conversation) {
  if (lanes_.try_emplace(conversation).second) queue_.push_back(conversation);
  wake();
}

void Backfill::set_extending(bool is_extending) {
  is_extending_ = is_extending;
  wake();
}

void Backfill::prefer(const ConversationId& conversation) {
  preferred_ = conversation;
}

bool Backfill::is_required(const ConversationId& conversation) const {
  const std::optional<Gaps::Range> gap = gaps_.newest(conversation);
  return gap && (gap->first > Seq(1) || gap->last > acks_.delivered_confirmed(conversation));
}

std::optional<ConversationId> Backfill::choose(MonoTime now) {
  idle_until_ = MonoTime::never();
  std::erase_if(queue_, [this](const ConversationId& id) { return !gaps_.newest(id) && lanes_.erase(id) > 0; });
  std::optional<ConversationId> best;
  int best_rank = -1;
  for (const ConversationId& conversation : queue_) {
    const bool is_needed = is_required(conversation);
    // The owner must not store events that a crash could still take from the journal's position.
    if (!(is_needed || is_extending_) || gaps_.newest(conversation)->last > inbox_.taken(conversation)) continue;
    const MonoTime retry_at = lanes_.at(conversation).retry_at;
    idle_until_ = earlier(idle_until_, retry_at);
    const int rank = (is_needed ? 2 : 0) + (conversation == preferred_ ? 1 : 0);
    if (retry_at > now || rank <= best_rank) continue;
    best = conversation;
    best_rank = rank;
  }
  return best;
}

std::optional<Fetch> Backfill::next_fetch(MonoTime now) {
  if (now < next_deadline()) return std::nullopt;
  const std::optional<ConversationId> conversation = choose(now);
  if (!conversation) return std::nullopt;
  std::erase(queue_, *conversation);
  queue_.push_back(*conversation);
  const Gaps::Range gap = *gaps_.newest(*conversation);
  page_ = Page{*conversation, gap, now};
  const std::uint64_t events = std::min(CHASQUI_FEW(page_events_), gap.last.value() - gap.first.value() + 1);
  return Fetch{*conversation, gap.last.next(), static_cast<std::uint32_t>(events), true};
}

MonoTime Backfill::next_deadline() const {
  return page_ || queue_.empty() ? MonoTime::never() : std::max(paused_until_, idle_until_);
}

void Backfill::on_event(const ConversationId& conversation, const Event& event) {
  if (!page_ || page_->conversation != conversation || event.about().kind() != About::DELETION) return;
  page_->is_stale = page_->is_stale || page_->erased.size() >= overtaking_deletions_max;
  if (!page_->is_stale) page_->erased[Seq(event.about().seq())] = Seq(event.seq());
}

Backfill::Page Backfill::finish() {
  CHASQUI_ASSERT(page_.has_value(), "a response belongs to the page in progress");
  return *std::exchange(page_, std::nullopt);
}

absl::StatusOr<std::optional<Backfilled>> Backfill::on_page(const HistoryPage& response, MonoTime now) {
  Page page = finish();
  if (page.is_stale) return std::nullopt;
  // The page has all readable events from its first one up, and an empty page means that there are none.
  if (!response.events().empty()) page.range.first = std::max(page.range.first, Seq(response.events(0).seq()));
  Backfilled filled{++last_ticket_, page.conversation, page.range.first, page.range.last, {}};
  Seq previous;
  for (const Event& event : response.events()) {
    const Seq seq(event.seq());
    if (absl::Status status = check_event(event); !status.ok()) return status;
    if (seq <= std::exchange(previous, seq) || seq > page.range.last) {
      return absl::InvalidArgumentError(absl::StrCat("a history page of conversation ", page.conversation.hex(),
                                                     " has event ", seq.value(), " out of place"));
    }
    if (seq < page.range.first || event.withheld()) continue;
    Event& kept = filled.events.emplace_back(event);
    if (const auto deletion = page.erased.find(message_of(kept)); deletion != page.erased.end()) {
      kept.clear_payload();
      kept.clear_blobs();
      kept.set_erased_by(deletion->second.value());
    }
    if (kept.about().kind() == About::DELETION && Seq(kept.about().seq()) < page.range.first)
      page.deletions.push_back(kept);
  }
  const Duration elapsed = now - page.requested_at;
  if (elapsed > page_time_max) page_events_ = std::max(page_events_ / 2, page_events_min);
  if (2 * elapsed.ns < page_time_max.ns && std::cmp_greater_equal(response.events_size(), page_events_))
    page_events_ = std::min(2 * page_events_, Inbox::fetch_events_max);
  lanes_.at(page.conversation) = {};
  page.ticket = filled.ticket;
  page_ = std::move(page);
  return filled;
}

void Backfill::on_error(const Error& error, MonoTime now) {
  Lane& lane = lanes_.at(finish().conversation);
  const Duration advised = milliseconds(std::min<std::int64_t>(error.retry_after_ms(), 3'600'000));
  const Duration jitter = full_jitter(random_, config_.retry_base, config_.retry_cap, lane.failures);
  lane.failures = std::min(lane.failures + 1, 30U);
  lane.retry_at = now + std::max(advised, jitter);
  paused_until_ = error.code() == RESOURCE_EXHAUSTED ? lane.retry_at : now + required_pause_min;
}

std::optional<ConversationId> Backfill::on_stored(std::uint64_t ticket, MonoTime now) {
  if (!page_ || ticket == 0 || page_->ticket != ticket) return std::nullopt;
  const Page page = finish();
  // Resting as long as the page took leaves half of the line and of the processor to the present.
  const Duration pause_min = is_required(page.conversation) ? required_pause_min : optional_pause_min;
  paused_until_ = now + std::clamp(now - page.requested_at, pause_min, page_time_max);
  gaps_.remove(page.conversation, page.range, page.deletions);
  return page.conversation;
}

void Backfill::on_connection_lost() {
  if (page_ && page_->ticket == 0) page_.reset();
  for (auto& [conversation, lane] : lanes_) lane = {};
  wake();
}

void Backfill::abandon_page() {
  CHASQUI_ASSERT(!page_ || page_->ticket != 0, "a restore is detected before any page is requested");
  page_.reset();
  wake();
}

void Backfill::check_invariants(const Requests& requests) const {
  const bool is_requested = page_ && page_->ticket == 0;
  CHASQUI_ASSERT(requests.count(Asked::Backfill) == (is_requested ? 1U : 0U), "a requested page can time out");
  CHASQUI_ASSERT(queue_.size() == lanes_.size() && lanes_.size() >= gaps_.all().size(), "each gap gets its turn");
  CHASQUI_ASSERT(!page_ || page_->range.first <= page_->range.last, "each page makes progress");
  CHASQUI_ASSERT(!page_ || page_->range.last <= inbox_.taken(page_->conversation), "only durable gaps are filled");
}

}  // namespace chasqui::client
