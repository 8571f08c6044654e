// Explains why the parser has refused a plan or one of its lines.
#pragma once

#include <string>
#include <vector>

#include "core/base/bounds.h"

namespace chasqui::sim {

// `words` is not empty.
[[nodiscard]] std::string line_problem(const std::vector<std::string>& words);

// Returns the name of a limit that is 0 although the core cannot run so, or nullptr.
[[nodiscard]] const char* zero_limit(const Limits& limits);

}  // namespace chasqui::sim
