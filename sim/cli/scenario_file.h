// Reads and writes scenario files (docs/operating/scenarios.md). A file without steps describes only a cluster.
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "sim/scenario/scenario.h"

namespace chasqui::sim {

// Returns the bytes of the server configuration that a scenario names.
using ReadConfig = std::function<absl::StatusOr<std::string>(const std::string& path)>;

// An error begins with `name` and the line, and gives the reason and a suggestion.
[[nodiscard]] absl::StatusOr<scenario::Scenario> parse_scenario(std::string_view bytes, const std::string& name,
                                                                const ReadConfig& read_config);
[[nodiscard]] absl::StatusOr<scenario::Scenario> read_scenario_file(const std::string& path);

// Whether the file is meant as a scenario, as opposed to a plan.
[[nodiscard]] bool is_scenario_file(const std::string& path);

// The result needs no other file.
[[nodiscard]] std::string print_scenario(const scenario::Scenario& scenario);

}  // namespace chasqui::sim
