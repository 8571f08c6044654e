// Decodes a TOTP secret, as an authenticator app does.
#pragma once

#include <cstdint>
#include <string>

namespace chasqui::sim {

[[nodiscard]] inline std::string from_base32(const std::string& encoded) {
  std::string bytes;
  std::uint32_t buffer = 0;
  int bits = 0;
  for (const char digit : encoded) {
    buffer = buffer << 5 | static_cast<std::uint32_t>(digit >= 'A' ? digit - 'A' : digit - '2' + 26);
    bits += 5;
    if (bits < 8) continue;
    bits -= 8;
    bytes.push_back(static_cast<char>(buffer >> bits));
  }
  return bytes;
}

}  // namespace chasqui::sim
