// The simulator counts nodes from 0, and the peer protocol from 1.
#pragma once

#include <cstdint>

namespace chasqui::sim {

constexpr std::uint32_t node_index(std::uint64_t id) {
  return static_cast<std::uint32_t>(id - 1);
}

}  // namespace chasqui::sim
