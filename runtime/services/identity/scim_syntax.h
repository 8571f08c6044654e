// The parts of SCIM's syntax that users, groups and queries share.
#pragma once

#include <boost/json/value.hpp>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "proto/api.pb.h"

namespace chasqui::api::scim_parser {

namespace json = boost::json;

// `type` is one of scim_error_types.
[[nodiscard]] absl::Status error(const char* type, const std::string& detail);

// A path in lower case, without spaces and without the ID of a core schema.
[[nodiscard]] std::string normalized(std::string_view path);
// Removes `attribute[value eq "X"]` from the start of a normalized path, and returns X.
[[nodiscard]] std::optional<std::string> take_value_filter(std::string_view attribute, std::string& path);

// Returns a JSON null if there is no such member.
[[nodiscard]] const json::value& member_in_any_case(const json::value& object, const char* name);
// Returns an empty string for any other type.
[[nodiscard]] std::string lower_string(const json::value& value);
// A null reads as an empty string.
[[nodiscard]] absl::Status read_text(const std::string& path, const json::value& value, std::string& out);

// Whole is the body of a POST or a PUT. An empty path stands for the resource.
enum class Mode : std::uint8_t { Whole, Add, Replace, Remove };
using ApplyOperation = std::function<absl::Status(Mode, const std::string& path, const json::value& value)>;
// Passes on every operation, even after an error, and returns the first error.
[[nodiscard]] absl::Status read_operations(bool is_patch, std::string_view body, const ApplyOperation& apply);

[[nodiscard]] absl::Status read_user(bool is_patch, std::string_view body, ScimUpdateRequest& out);
[[nodiscard]] absl::Status read_group(bool is_patch, std::string_view body, ScimGroupChange& out);

}  // namespace chasqui::api::scim_parser
