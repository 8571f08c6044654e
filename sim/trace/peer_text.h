// The inputs and outputs of a node, for a trace. Unlike core/describe.h, it decodes the frames between nodes, and
// numbers nodes from 0 like the rest of the simulator.
#pragma once

#include <string>

#include "core/io.h"

namespace chasqui::sim {

[[nodiscard]] std::string describe_for_trace(const Input& input);
[[nodiscard]] std::string describe_for_trace(const Output& output);

}  // namespace chasqui::sim
