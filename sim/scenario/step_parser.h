// Reads a step such as "21s crash zone lima for 30s". Each error gives the reason and a suggestion.
#pragma once

#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "sim/scenario/scenario.h"

namespace chasqui::sim::scenario {

// Accepts the units ms, s, m or min, h and d, with fractions and in combination: "1.5s", "250 ms", "1m30s".
[[nodiscard]] absl::StatusOr<Time> parse_duration(std::string_view typed);

// `scenario` has its servers, shards and people.
[[nodiscard]] absl::StatusOr<Step> parse_step(std::string_view typed, const Scenario& scenario);

// Checks one of the scenario's steps against its duration and the steps that are listed before it.
[[nodiscard]] absl::Status check_step(const Step& step, const Scenario& scenario);

}  // namespace chasqui::sim::scenario
