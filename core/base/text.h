// Where std::string_view meets Abseil: Debian 12's Abseil has a string_view of its own, and StrCat takes only that.
#pragma once

#include <string_view>

#include "absl/strings/string_view.h"

namespace chasqui {

[[nodiscard]] inline absl::string_view text(std::string_view s) {
  return {s.data(), s.size()};
}
[[nodiscard]] inline std::string_view std_view(absl::string_view s) {
  return {s.data(), s.size()};
}

// The longest prefix of at most `bytes_max` bytes that does not split a UTF-8 character.
[[nodiscard]] inline std::string_view utf8_prefix(std::string_view s, std::size_t bytes_max) {
  if (s.size() <= bytes_max) return s;
  while (bytes_max > 0 && (s[bytes_max] & 0xc0) == 0x80) --bytes_max;
  return s.substr(0, bytes_max);
}

}  // namespace chasqui
