// Percent-encoding of a path segment or a query value (RFC 3986).
#pragma once

#include <string>
#include <string_view>

#include "absl/strings/ascii.h"

namespace chasqui {

// Keeps exactly the unreserved characters and uses upper-case digits, as S3's signatures require.
[[nodiscard]] inline std::string percent_encode(std::string_view input) {
  constexpr std::string_view hex_digits = "0123456789ABCDEF";
  std::string output;
  for (const char c : input) {
    const auto byte = static_cast<unsigned char>(c);
    if (absl::ascii_isalnum(byte) || c == '-' || c == '.' || c == '_' || c == '~') {
      output += c;
    } else {
      output += {'%', hex_digits[byte / 16], hex_digits[byte % 16]};
    }
  }
  return output;
}

}  // namespace chasqui
