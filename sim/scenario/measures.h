// The names of the measures, in files and in reports.
#pragma once

#include <array>
#include <cstddef>
#include <string_view>

#include "sim/scenario/scenario.h"

namespace chasqui::sim::scenario {

struct MeasureRow {
  Measure measure{};
  std::string_view key;  // below `expect`
  std::string_view label;
  bool is_duration = false;
};

inline constexpr std::array<MeasureRow, static_cast<std::size_t>(Measure::Count)> measure_rows{{
    {Measure::LongestWait, "longest_wait", "longest wait for ✓", true},
    {Measure::LongestDelivery, "longest_delivery", "longest delivery", true},
    {Measure::PeopleWaiting, "people_waiting", "people who waited over 1 s", false},
    {Measure::NormalAfter, "normal_after", "back to normal after", true},
    {Measure::Refused, "refused", "messages refused", false},
    {Measure::Lost, "lost", "accepted messages lost", false},
}};

}  // namespace chasqui::sim::scenario
