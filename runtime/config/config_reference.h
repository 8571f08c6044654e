// Generates the configuration reference from the table of keys.
#pragma once

#include <string>

namespace chasqui {

// Returns the content of docs/reference/configuration.md.
[[nodiscard]] std::string config_reference_markdown();

}  // namespace chasqui
