// Converts the body of an incoming webhook in Slack's format to plain text, in linear time.
#pragma once

#include <string>
#include <string_view>

#include "absl/status/statusor.h"

namespace chasqui::outbound {

// `body` is a JSON object, or a form whose `payload` field holds one. The result has a line for each part of its text,
// blocks and attachments, with links written as "label (URL)". Other members, such as `channel`, are ignored.
//
// The result is non-empty UTF-8, and can exceed the size limit of a message. Returns INVALID_ARGUMENT if the body is
// malformed, contains no text or has more than 10,000 JSON values.
[[nodiscard]] absl::StatusOr<std::string> slack_text(std::string_view body);

}  // namespace chasqui::outbound
