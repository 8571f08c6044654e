// How the numbers of processes and of their core nodes are composed
// (docs/decisions/0028-the-map-says-where-shards-lie.md).
//
// From the top, a core node's number has 14 bits of generation, 6 of its place in its process, and 12 of slot. A
// process has the number of its first core node. Two members never share a slot. A later process reuses a free slot in
// a higher generation, so no number ever identifies two processes.
#pragma once

#include <cstdint>

#include "core/base/ids.h"

namespace chasqui {

using ProcessId = Number<struct ProcessIdTag>;

constexpr std::uint64_t node_step = 4096;
constexpr std::uint64_t processes_max = node_step - 1;  // at one time; also the highest number that can be configured
constexpr std::uint64_t nodes_per_process_max = 64;
constexpr std::uint64_t generation_step = node_step * nodes_per_process_max;

[[nodiscard]] constexpr std::uint64_t slot_of(ProcessId process) {
  return process.value() % node_step;
}
[[nodiscard]] constexpr std::uint64_t place_of(NodeId node) {
  return node.value() / node_step % nodes_per_process_max;
}
[[nodiscard]] constexpr NodeId node_of(ProcessId process, std::uint64_t place) {
  return NodeId(process.value() + node_step * place);
}
[[nodiscard]] constexpr ProcessId process_of(NodeId node) {
  return ProcessId(node.value() - node_step * place_of(node));
}

}  // namespace chasqui
