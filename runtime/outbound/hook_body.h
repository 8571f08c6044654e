// Finds the JSON object in the body of an incoming webhook. Formats are recognized by their content, because scripts
// often send the wrong headers. All errors are INVALID_ARGUMENT.
#pragma once

#include <boost/json/value.hpp>
#include <cstddef>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"

namespace chasqui::outbound {

[[nodiscard]] bool is_gzip(std::string_view body);
// Fails for damaged data, and as soon as the result exceeds `bytes_max`.
[[nodiscard]] absl::StatusOr<std::string> gunzip(std::string_view body, std::size_t bytes_max);

// Parses a JSON value that may have the mistakes that repair_json() accepts. An error starts with `subject`.
[[nodiscard]] absl::StatusOr<boost::json::value> parse_repaired(std::string_view source, std::string_view subject);

// `body` is a JSON object, or a URL-encoded or multipart form whose `payload` field holds one. It is read with
// parse_repaired().
[[nodiscard]] absl::StatusOr<boost::json::value> parse_hook_body(std::string_view body);

}  // namespace chasqui::outbound
