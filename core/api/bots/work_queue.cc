#include "core/api/bots/work_queue.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"

namespace chasqui::api {

void WorkQueue::offer(const std::string& name, const records::Pending& pending) {
  const auto found = items_.find(name);
  if (found == items_.end()) {
    // The record without a name rewrites the others after a deletion. An attempt from before must not finish them.
    const bool must_wait = name.empty() && first_attempts_.running + retries_.running > 0;
    if (must_wait || items_.size() >= conversations_max) return;
    items_[name].offered = pending;
    return schedule(first_attempts_, name);
  }
  Item& item = found->second;
  if (item.is_scheduled) return;
  const bool was_skipped = pending.done() > std::max(item.offered.done(), item.progress.command.done());
  const bool was_retried = pending.retries() > item.offered.retries();
  if (pending.head() > item.offered.head()) item.due = earlier(item.due, item.due_after_news);
  item.offered = pending;
  if (!was_skipped && !was_retried) return;
  item.delay_ms = 0;
  schedule(first_attempts_, name);
}

void WorkQueue::forget_failures() {
  for (auto& [name, item] : items_) {
    item.delay_ms = 0;
    item.due = call_.now().mono;
  }
}

MonoTime WorkQueue::retry_due() {
  MonoTime next = MonoTime::never();
  for (const auto& [name, item] : items_) {
    if (item.is_scheduled) continue;
    if (item.due <= call_.now().mono) {
      schedule(retries_, name);
    } else {
      next = earlier(next, item.due);
    }
  }
  check_invariants();
  return next;
}

void WorkQueue::schedule(Lane& lane, const std::string& name) {
  Item& item = items_.at(name);
  CHASQUI_ASSERT(!item.is_scheduled, "a conversation has one attempt at a time");
  item.is_scheduled = true;
  item.progress = Progress();
  lane.waiting.push_back(name);
  start_waiting(lane);
}

void WorkQueue::start_waiting(Lane& lane) {
  for (; !lane.waiting.empty() && lane.running < lane.running_max; lane.waiting.pop_front()) {
    const std::string& name = lane.waiting.front();
    ++lane.running;
    const auto attempt = [&](Call& child) {
      child.caller.id = call_.caller.id;
      return work_(child, name, items_.at(name).progress);
    };
    call_.context.start_child(call_, attempt, [this, &lane, started = name](bool has_returned) {
      --lane.running;
      finish(started, has_returned);
      start_waiting(lane);
    });
  }
}

void WorkQueue::finish(const std::string& name, bool has_returned) {
  constexpr std::int64_t delay_after_news_ms = 5'000;
  ++finished_;
  Item& item = items_.at(name);
  const Progress& progress = item.progress;
  if (has_returned && !progress.has_failed) {
    items_.erase(name);
    return;
  }
  // An unavailable shard comes back sooner than a broken endpoint.
  const std::int64_t delay_ms_max = progress.command.error().empty() ? 4'000 : 900'000;
  item.delay_ms =
      std::clamp<std::int64_t>(progress.command.has_delivered() ? 0 : 2 * item.delay_ms, 1'000, delay_ms_max);
  const auto jitter_ms = static_cast<std::int64_t>(call_.random().below(static_cast<std::uint64_t>(item.delay_ms / 8)));
  const std::int64_t requested_ms = std::min(progress.retry_after_ms, delay_ms_max);
  item.due = call_.now().mono + milliseconds(std::max(item.delay_ms + jitter_ms, requested_ms));
  item.due_after_news = call_.now().mono + milliseconds(std::max(delay_after_news_ms, requested_ms));
  item.is_scheduled = false;
}

void WorkQueue::check_invariants() const {
  CHASQUI_ASSERT(items_.size() <= conversations_max, "further conversations wait without an item");
  std::size_t in_lanes = 0;
  for (const Lane* lane : {&first_attempts_, &retries_}) {
    CHASQUI_ASSERT(lane->waiting.empty() ? lane->running <= lane->running_max : lane->running == lane->running_max,
                   "an attempt waits only while its lane is full");
    in_lanes += lane->running + lane->waiting.size();
  }
  const auto scheduled = std::ranges::count_if(items_, [](const auto& item) { return item.second.is_scheduled; });
  CHASQUI_ASSERT(std::cmp_equal(scheduled, in_lanes), "each scheduled conversation is in one lane");
}

}  // namespace chasqui::api
