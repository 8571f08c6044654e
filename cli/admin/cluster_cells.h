// `chasqui cluster cell add | list | close | open`.
#pragma once

#include <boost/json.hpp>

#include "absl/status/status.h"
#include "cli/args/options.h"

namespace chasqui::cli {

// Prints one line for each cell of a cluster status.
void print_cells(const boost::json::object& status);

// Performs the action `options.who`, and prints its result.
[[nodiscard]] absl::Status run_cell_action(const Options& options);

}  // namespace chasqui::cli
