// Explains why a text is not JSON, and repairs the mistakes of scripts that build JSON by hand.
//
// Both functions take linear time, and are meant for a text that Boost.JSON has refused, because its errors do not name
// the cause. An error has the form "line 2, column 7: CAUSE". Columns count characters from 1. An error never quotes
// the text, which may contain a password.
#pragma once

#include <string>
#include <string_view>

#include "absl/status/statusor.h"

namespace chasqui::outbound {

// Returns INVALID_ARGUMENT for the first violation of RFC 8259, or for more than 32 levels of nesting.
[[nodiscard]] absl::Status check_json_syntax(std::string_view input);

// Returns valid JSON, or INVALID_ARGUMENT for the first mistake that is not among these:
// - Control characters in a string, and a backslash that begins no escape sequence, are taken literally.
// - Half of a surrogate pair or of a UTF-8 sequence becomes U+FFFD. Another invalid byte is read as Latin-1.
// - Strings may have single quotes, member names may have none, and a comma may follow the last item.
[[nodiscard]] absl::StatusOr<std::string> repair_json(std::string_view input);

}  // namespace chasqui::outbound
