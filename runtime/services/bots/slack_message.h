// Converts the body of an incoming webhook in Slack's format to plain text, in linear time.
#pragma once

#include <string>
#include <string_view>

#include "absl/status/statusor.h"

namespace chasqui::outbound {

// hook_body.h lists the formats of `body`. The result has a line for each part of its text, blocks and attachments, and
// for each row of a table. Other members, such as `channel`, are ignored. `mentions_everyone` is set to whether the
// message has <!channel>, <!here> or <!everyone>, or a true member of that name.
//
// The result is non-empty UTF-8, and can exceed the size limit of a message. Returns INVALID_ARGUMENT if the body is
// malformed, contains no text or has more than 10,000 JSON values.
[[nodiscard]] absl::StatusOr<std::string> slack_text(std::string_view body, bool* mentions_everyone = nullptr);

}  // namespace chasqui::outbound
