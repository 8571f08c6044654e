// `chasquid backup` and `chasquid recover`, which `chasqui backup` and `chasqui cluster recover` run,
// and `chasquid set-threads`.
#pragma once

#include <functional>
#include <string>

#include "absl/status/statusor.h"
#include "runtime/config/config.h"

namespace chasqui::restore {

// Reads a configuration file, which may be unnamed, and the environment, as a server on `data_dir` does. If that is
// empty, the configuration names the directory.
using LoadConfig = std::function<absl::StatusOr<Config>(const std::string& file, const std::string& data_dir)>;

// `argv[0]` is "backup", "recover" or "set-threads". Returns the exit code: 0 done, 1 failed, 2 invalid usage.
[[nodiscard]] int run_command(int argc, const char* const* argv, const LoadConfig& load_config);

}  // namespace chasqui::restore
