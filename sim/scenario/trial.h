// Plays a scenario with one seed, and compares the result with its expectations.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "sim/scenario/compile.h"
#include "sim/scenario/scenario.h"
#include "sim/world.h"

namespace chasqui::sim::scenario {

struct StepResult {
  ItemOutcome::State state = ItemOutcome::State::Done;
  Time took = 0;         // from the step's time until its effect was complete
  std::string why = {};  // If the step is done, this names a server that it could not affect.
};
[[nodiscard]] const char* word(ItemOutcome::State state);

struct Trial {
  std::uint64_t seed = 0;
  std::array<std::int64_t, static_cast<std::size_t>(Measure::Count)> values = {};
  std::uint64_t sent = 0;
  std::uint64_t accepted = 0;
  std::vector<StepResult> steps = {};
  std::optional<std::size_t> waits_for_step = {};  // The longest wait lasts until this step's fault ends.
  MajorityLoss outage = {};
  std::string violation = {};  // of Chasqui's own guarantees, beginning with its number or with "stuck" or "crashed"

  [[nodiscard]] std::int64_t operator[](Measure measure) const { return values.at(static_cast<std::size_t>(measure)); }
  [[nodiscard]] std::int64_t& operator[](Measure measure) { return values.at(static_cast<std::size_t>(measure)); }
};

// The callbacks of `options` observe the run. If `report` is given, it receives the world's own report.
[[nodiscard]] Trial play(const Scenario& scenario, std::uint64_t seed, const WorldOptions& options,
                         Report* report = nullptr);

// Some people would wait for ever, so the measured durations show only when the run ended.
[[nodiscard]] bool is_endless(const Scenario& scenario, const Trial& trial);

struct Miss {
  std::string key;  // the same for the same kind of failure
  std::string text;
  std::optional<Measure> measure = {};
};
// Returns the ways in which the trial fails the scenario, the gravest first.
[[nodiscard]] std::vector<Miss> misses_of(const Scenario& scenario, const Trial& trial);

// Such as "10.4 s" or "23".
[[nodiscard]] std::string value_text(Measure measure, std::int64_t value);

// A worker process passes its result on in this form.
[[nodiscard]] std::string encode(const Trial& trial);
[[nodiscard]] std::optional<Trial> decode_trial(const std::string& line);

}  // namespace chasqui::sim::scenario
