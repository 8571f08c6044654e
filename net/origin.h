// Web origins in the form that browsers send.
#pragma once

#include <string>
#include <string_view>

#include "absl/strings/ascii.h"
#include "core/base/text.h"

namespace chasqui {

// Removes surrounding whitespace, a trailing slash and the scheme's default port, and converts the rest to lower case.
[[nodiscard]] inline std::string normalized_origin(std::string_view typed) {
  std::string origin = absl::AsciiStrToLower(absl::StripAsciiWhitespace(text(typed)));
  if (origin.ends_with('/')) origin.pop_back();
  const std::string_view default_port = origin.starts_with("https://") ? ":443" : ":80";
  if (origin.ends_with(default_port)) origin.resize(origin.size() - default_port.size());
  return origin;
}

}  // namespace chasqui
