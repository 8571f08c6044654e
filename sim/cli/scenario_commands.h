// What `run`, `plan`, `why` and `shrink` do with a scenario. Each function returns the exit code.
#pragma once

#include <string>
#include <vector>

#include "sim/cli/options.h"
#include "sim/film/film.h"
#include "sim/scenario/trial.h"

namespace chasqui::sim {

// `path` names the scenario's file.
int run_scenario_command(const Options& options, const scenario::Scenario& played, const std::string& path);
int print_steps();

[[nodiscard]] Caption caption_of(const scenario::Scenario& played, const scenario::Trial& trial);

}  // namespace chasqui::sim
