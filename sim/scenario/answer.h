// The answer to a scenario over several seeds, in the terms of the people who chat.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "sim/scenario/scenario.h"
#include "sim/scenario/trial.h"

namespace chasqui::sim::scenario {

struct Spread {
  std::int64_t median = 0;  // the higher one of two
  std::int64_t worst = 0;
};

// All functions require at least one trial.
[[nodiscard]] Spread spread_of(const std::vector<Trial>& trials, Measure measure);
// The one to look at: it fails most gravely, or else has the longest wait.
[[nodiscard]] const Trial& worst_trial(const Scenario& scenario, const std::vector<Trial>& trials);

// Such as "5 servers in 3 zones, 64 shards; 100 people write 10 messages a second".
[[nodiscard]] std::string cluster_text(const Scenario& scenario);
// Such as "done after 4.2 s" or "refused: ...", for the step at this position.
[[nodiscard]] std::string step_text(const Scenario& scenario, const std::vector<Trial>& trials, std::size_t step);
// Sentences that the figures alone would hide, such as a wait that lasts until its fault ends.
[[nodiscard]] std::vector<std::string> remarks(const Scenario& scenario, const std::vector<Trial>& trials);

// The table of measures, and the remarks.
[[nodiscard]] std::string measures_text(const Scenario& scenario, const std::vector<Trial>& trials);
// The steps, the measures and the verdict.
[[nodiscard]] std::string answer_text(const Scenario& scenario, const std::vector<Trial>& trials);
[[nodiscard]] std::string answer_json(const Scenario& scenario, const std::vector<Trial>& trials);

// Pads a UTF-8 text with spaces to that many columns. A negative number aligns it to the right.
[[nodiscard]] std::string padded(const std::string& cell, std::int64_t columns);
[[nodiscard]] std::int64_t columns_of(const std::string& cell);

}  // namespace chasqui::sim::scenario
