#include "core/gateway/last_seen.h"

#include <utility>

namespace chasqui::gateway {

void LastSeen::left(UserId user, WallTime at) {
  if (!recent_.contains(user) && recent_.size() >= users_max / 2) {
    before_ = std::exchange(recent_, {});
  }
  recent_[user] = at.ms;
}

std::int64_t LastSeen::ms(UserId user) const {
  const std::int64_t* seen_ms = recent_.find(user);
  if (seen_ms == nullptr) seen_ms = before_.find(user);
  return seen_ms == nullptr ? 0 : *seen_ms;
}

std::int64_t rounded_last_seen_ms(std::int64_t last_seen_ms, WallTime now) {
  constexpr std::int64_t minute_ms = 60'000;
  constexpr std::int64_t hour_ms = 60 * minute_ms;
  const std::int64_t unit_ms = now.ms - last_seen_ms > 24 * hour_ms ? hour_ms : minute_ms;
  return last_seen_ms - last_seen_ms % unit_ms;
}

}  // namespace chasqui::gateway
