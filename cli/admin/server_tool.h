// `chasqui backup`, `cluster recover` and `cluster advise` work on stores, so the server program implements them.
#pragma once

#include <optional>

namespace chasqui::cli {

// Replaces this process with chasquid if the arguments are one of those commands. Returns the exit code if that fails,
// and nullopt for any other command.
[[nodiscard]] std::optional<int> run_server_tool(int argc, const char* const* argv);

}  // namespace chasqui::cli
