// Lengths, checksums and node ids between frames: 4 bytes, the highest first.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "core/base/check.h"

namespace chasqui::wire {

inline void append_u32(std::uint32_t value, std::string& out) {
  for (int shift = 24; shift >= 0; shift -= 8) out.push_back(static_cast<char>(value >> shift & 0xFF));
}

// `bytes` has at least 4.
[[nodiscard]] inline std::uint32_t read_u32(std::string_view bytes) {
  CHASQUI_ASSERT(bytes.size() >= 4, "the caller has checked the length");
  std::uint32_t value = 0;
  for (std::size_t i = 0; i < 4; ++i) value = value << 8 | static_cast<std::uint8_t>(bytes[i]);
  return value;
}

}  // namespace chasqui::wire
