// Reads the URLs that users paste.
#pragma once

#include <string>
#include <string_view>

#include "absl/status/statusor.h"

namespace chasqui::cli {

// The decoded value of a parameter in the query of `url`; empty if it is missing.
[[nodiscard]] std::string query_parameter(std::string_view url, std::string_view name);

// Removes ASCII white space, such as the line breaks in a wrapped link or the space in "123 456".
[[nodiscard]] std::string without_spaces(std::string pasted);

struct TokenLink {
  std::string server;  // empty if only the token was given
  std::string token;
};

// Reads SERVER/#KIND=TOKEN or a bare token. Any other link is a usage error.
[[nodiscard]] absl::StatusOr<TokenLink> parse_token_link(const std::string& pasted, const std::string& kind);

}  // namespace chasqui::cli
