// Builds the plaintext of a push message in the Declarative Web Push format. A browser that knows the format can
// display it without the service worker, which otherwise reads notification.data.
//
// Such a browser shows exactly one notification. A push about several chats therefore lacks the format's marker,
// "web_push", so that every browser lets the service worker show a notification for each chat.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "proto/api.pb.h"

namespace chasqui {

// Returns the origin that a click opens: `requested` if `origins` (http.public) lists it or is empty, and otherwise the
// first of `origins`. Returns INVALID_ARGUMENT if the result would be malformed.
[[nodiscard]] absl::StatusOr<std::string> click_origin(const std::string& requested,
                                                       const std::vector<std::string>& origins);

// Leaves out the least important parts until the JSON fits into `bytes_max`, or until only the counts remain. A chat
// that is left out is counted in `more`. A click opens `origin`.
[[nodiscard]] std::string push_payload(api::PushMessage message, const std::string& generic_text,
                                       const std::string& origin, std::size_t bytes_max);

}  // namespace chasqui
