// Commands accept the beginning of a group's title or ID. On a terminal, a destructive one first shows which group that
// is. Scripts are never asked.
#pragma once

#include "absl/status/status.h"
#include "cli/args/options.h"

namespace chasqui::cli {

// Fails if the user declines. Otherwise it replaces the name in `options` with the ID of the group that it has found,
// so that a concurrent rename cannot redirect the command.
[[nodiscard]] absl::Status confirm_completed_name(Options& options);

}  // namespace chasqui::cli
