// Plays scenarios in worker processes, so that all cores are used and a crash ends only one trial.
#pragma once

#include <cstdint>
#include <functional>
#include <vector>

#include "sim/cli/options.h"
#include "sim/scenario/trial.h"

namespace chasqui::sim {

// Plays each scenario with each seed. Calls `done` for one scenario after another, in their order, with its trials.
// Returns false if no process could be started, which it reports on stderr.
[[nodiscard]] bool play_all(const Options& options, const std::vector<scenario::Scenario>& scenarios,
                            const std::vector<std::uint64_t>& seeds,
                            const std::function<void(std::size_t, const std::vector<scenario::Trial>&)>& done);

// The seeds that the command line selects, or else the first `usual_count`.
[[nodiscard]] std::vector<std::uint64_t> seeds_of(const Options& options, std::uint32_t usual_count);

}  // namespace chasqui::sim
