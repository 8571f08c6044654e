// Builds the plaintext of a push message in the Declarative Web Push format. A browser that knows the format can
// display it without the service worker, which otherwise reads notification.data.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "proto/api.pb.h"

namespace chasqui {

// Returns the origin that a click opens: `requested` if `origins` (http.public) lists it or is empty, and otherwise the
// first of `origins`. Returns INVALID_ARGUMENT if the result would be malformed.
[[nodiscard]] absl::StatusOr<std::string> click_origin(const std::string& requested,
                                                       const std::vector<std::string>& origins);

// Drops the oldest chats, and counts them in `more`, until the JSON fits into a push. A click opens `origin`.
[[nodiscard]] std::string push_payload(api::PushMessage message, const std::string& generic_text,
                                       const std::string& origin);

}  // namespace chasqui
