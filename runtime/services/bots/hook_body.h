// Finds the JSON object in the body of an incoming webhook. Formats are recognized by their content, because scripts
// often send the wrong headers. All errors are INVALID_ARGUMENT.
#pragma once

#include <boost/json/value.hpp>
#include <string_view>

#include "absl/status/statusor.h"

namespace chasqui::outbound {

// Parses a JSON value that may have the mistakes that repair_json() accepts. An error starts with `subject`.
[[nodiscard]] absl::StatusOr<boost::json::value> parse_repaired(std::string_view source, std::string_view subject);

// `body` is a JSON object, or a URL-encoded or multipart form whose `payload` field holds one. It is read with
// parse_repaired().
[[nodiscard]] absl::StatusOr<boost::json::value> parse_hook_body(std::string_view body);

}  // namespace chasqui::outbound
