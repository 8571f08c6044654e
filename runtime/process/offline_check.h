// `chasquid check`: verifies the data directory of a stopped server without changing its data.
#pragma once

#include <string>

namespace chasqui {

// Prints one line for each problem, then a summary. Returns the exit code: 0 if everything is intact, 74 if there is
// damage, and 1 if the check cannot run.
[[nodiscard]] int run_offline_check(const std::string& data_dir);

}  // namespace chasqui
