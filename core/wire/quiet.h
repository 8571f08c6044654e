// The rules of do-not-disturb and quiet hours (docs/decisions/0049-quiet-hours.md).
//
// The core has no time zone database, so the caller supplies the zone's offset. web/sdk/src/push/quiet.ts has the same
// rule for devices, and core/node/api/alert_cases.txt tests both.
#pragma once

#include <algorithm>
#include <cstdint>

#include "proto/client.pb.h"

namespace chasqui::wire {

inline constexpr std::int64_t quiet_indefinitely_ms = 253'402'300'799'000;
inline constexpr int quiet_periods_max = 14;
inline constexpr std::size_t time_zone_bytes_max = 64;
inline constexpr std::uint32_t minutes_per_day = 1'440;
inline constexpr std::uint32_t all_weekdays = 0x7F;

[[nodiscard]] inline bool is_well_formed(const client::Quiet& quiet) {
  const auto is_period = [](const client::QuietPeriod& period) {
    return period.days() != 0 && period.days() <= all_weekdays && period.start_minute() < minutes_per_day &&
           period.end_minute() < minutes_per_day;
  };
  return quiet.version() != 0 && quiet.until_ms() >= 0 && quiet.until_ms() <= quiet_indefinitely_ms &&
         quiet.periods_size() <= quiet_periods_max && quiet.periods().empty() == quiet.time_zone().empty() &&
         quiet.time_zone().size() <= time_zone_bytes_max && std::ranges::all_of(quiet.periods(), is_period);
}

// `utc_offset_s` is that of the setting's zone at `time_ms`. Periods follow the local clock, so a change to or from
// daylight-saving time makes one an hour shorter or longer.
[[nodiscard]] inline bool is_quiet_at(const client::Quiet& quiet, std::int64_t time_ms, std::int32_t utc_offset_s) {
  constexpr std::int64_t week_minutes = std::int64_t{7} * minutes_per_day;
  constexpr std::int64_t epoch_minute = std::int64_t{3} * minutes_per_day;  // the Unix epoch was on a Thursday
  if (time_ms < quiet.until_ms()) return true;
  const std::int64_t local_minute = (time_ms / 1'000 + utc_offset_s) / 60 + epoch_minute;
  const auto of_week = static_cast<std::uint32_t>((local_minute % week_minutes + week_minutes) % week_minutes);
  const std::uint32_t day = of_week / minutes_per_day;
  const std::uint32_t minute = of_week % minutes_per_day;
  return std::ranges::any_of(quiet.periods(), [&](const client::QuietPeriod& period) {
    const auto starts_on = [&](std::uint32_t weekday) { return ((period.days() >> weekday) & 1U) != 0; };
    const bool has_started_today = starts_on(day) && minute >= period.start_minute();
    if (period.start_minute() < period.end_minute()) return has_started_today && minute < period.end_minute();
    return has_started_today || (starts_on((day + 6) % 7) && minute < period.end_minute());
  });
}

}  // namespace chasqui::wire
