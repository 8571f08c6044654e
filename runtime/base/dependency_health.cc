#include "runtime/base/dependency_health.h"

#include <algorithm>

namespace chasqui {

void DependencyHealth::forget_old_streaks(MonoTime now) {
  std::erase_if(streaks_, [now](const auto& entry) {
    return now - entry.second.last >= dependency_kinds.at(static_cast<std::size_t>(entry.first.first)).forgotten_after;
  });
}

bool DependencyHealth::record(Dependency dependency, const absl::Status& outcome, MonoTime now, std::uint64_t part) {
  const std::lock_guard lock(mutex_);
  if (outcome.ok()) {
    streaks_.erase({dependency, part});
    return false;
  }
  forget_old_streaks(now);
  const DependencyKind& kind = dependency_kinds.at(static_cast<std::size_t>(dependency));
  const auto [entry, is_first] = streaks_.try_emplace({dependency, part}, Streak{.began = now, .last = now});
  Streak& streak = entry->second;
  streak.last = std::max(streak.last, now);
  if (streak.is_failing) return false;
  streak.reason = std::string(outcome.message());
  streak.failures = std::min(streak.failures + 1, kind.failures_min);
  streak.is_failing = streak.failures == kind.failures_min && now - streak.began >= kind.span_min;
  return is_first;
}

bool DependencyHealth::is_suspect(Dependency dependency) const {
  const std::lock_guard lock(mutex_);
  const auto first = streaks_.lower_bound({dependency, 0});
  return first != streaks_.end() && first->first.first == dependency;
}

std::vector<DependencyHealth::Failing> DependencyHealth::failing(MonoTime now) {
  const std::lock_guard lock(mutex_);
  forget_old_streaks(now);
  std::vector<Failing> all;
  for (const auto& [key, streak] : streaks_) {
    if (streak.is_failing) all.push_back({.dependency = key.first, .reason = streak.reason});
  }
  return all;
}

}  // namespace chasqui
