#include "core/replica/log_retention.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "core/base/check.h"

namespace chasqui::replica {

RetainedLog LogRetention::split_off(ReplicaImage& image) {
  const RaftIndex base(image.entries.empty() ? image.snapshot.index.value() : image.first_index.value() - 1);
  const RaftIndex last = image.retained.last();
  if (last < base || last > image.snapshot.index)  // It describes the log before an installation or an older version.
    return {base, base == image.snapshot.index ? image.snapshot.term : RaftTerm(), {}};
  image.entries.erase(image.entries.begin(),
                      image.entries.begin() + static_cast<std::ptrdiff_t>(last.value() - base.value()));
  image.first_index = last.next();
  return std::move(image.retained);
}

void LogRetention::reset(RetainedLog log) {
  log_ = std::move(log);
  has_changed_ = false;
  announced_.reset();
  floor_ = log_.base;
}

void LogRetention::extend(const LogTail& tail, RaftIndex last, WallTime now) {
  const RaftIndex from = log_.last();
  if (last <= from) return;
  const std::uint64_t bytes = tail.bytes_between(from, last) + (last.value() - from.value()) * entry_overhead_bytes;
  log_.segments.push_back({last, tail.term_of(last), bytes, now.ms});
  has_changed_ = true;
  if (log_.segments.size() > segments_max) merge_closest_segments();
}

// The merged segment keeps the earlier time, so that no entry stays longer than the policy allows.
void LogRetention::merge_closest_segments() {
  std::vector<RetainedLog::Segment>& segments = log_.segments;
  const auto gap_before = [&](std::size_t i) { return std::abs(segments[i].since_ms - segments[i - 1].since_ms); };
  std::size_t best = 1;
  for (std::size_t i = 2; i < segments.size(); ++i) {
    if (gap_before(i) < gap_before(best)) best = i;
  }
  segments[best].bytes += segments[best - 1].bytes;
  segments[best].since_ms = std::min(segments[best].since_ms, segments[best - 1].since_ms);
  segments.erase(segments.begin() + static_cast<std::ptrdiff_t>(best - 1));
}

void LogRetention::release(WallTime now, const RetentionPolicy& policy, std::span<const Need> needs) {
  while (!log_.segments.empty()) {
    const RetainedLog::Segment oldest = log_.segments.front();
    const std::int64_t age_ms = std::abs(now.ms - oldest.since_ms);  // A wrong clock can date it in the future.
    const auto keeps_it = [&](const Need& need) {
      const Duration limit = need.is_catching_up ? policy.catching_up_max : policy.absent_max;
      return need.after >= log_.base && need.after < oldest.last && age_ms < limit.ns / 1'000'000;
    };
    if (std::ranges::any_of(needs, keeps_it)) return;
    log_.base = oldest.last;
    log_.base_term = oldest.term;
    log_.segments.erase(log_.segments.begin());
    has_changed_ = true;
  }
}

std::shared_ptr<const RetainedLog> LogRetention::take_change() {
  return std::exchange(has_changed_, false) ? std::make_shared<const RetainedLog>(log_) : nullptr;
}

// A new leader may announce less than anybody needs. Repeating a floor does not revive a need that was given up.
void LogRetention::hear_floor(RaftIndex floor) {
  if (std::exchange(announced_, floor) != floor) floor_ = std::max(floor, log_.base);
}

std::uint64_t LogRetention::bytes() const {
  std::uint64_t bytes = 0;
  for (const RetainedLog::Segment& segment : log_.segments) bytes += segment.bytes;
  return bytes;
}

void LogRetention::check_invariants(const LogTail& tail, RaftIndex snapshot_index) const {
  CHASQUI_ASSERT(log_.segments.size() <= segments_max, "segments are merged");
  CHASQUI_ASSERT(log_.last() >= tail.base(), "no entry leaves memory without being considered for retention");
  CHASQUI_ASSERT(log_.last() <= snapshot_index, "a restart replays no retained entry");
  RaftIndex before = log_.base;
  for (const RetainedLog::Segment& segment : log_.segments) {
    CHASQUI_ASSERT(segment.last > before && segment.term, "segments ascend, and know the term of their last entry");
    before = segment.last;
  }
}

}  // namespace chasqui::replica
