// A server to which too many come back at once says when to come again: HTTP 503 with `crowded` and `retry_after_ms` in
// its body, on a port of TLS too (net/http/turned_away.h). The status that tells of it carries the time.
#pragma once

#include <optional>
#include <string_view>

#include "absl/status/status.h"
#include "core/base/now.h"
#include "net/client/endpoint.h"

namespace chasqui::net {

// What such an answer says; nothing if it is none. `answer` may lack its beginning, and must have its whole body.
[[nodiscard]] std::optional<absl::Status> come_later(const Endpoint& endpoint, std::string_view answer);
// 0: it does not say.
[[nodiscard]] Duration come_after(const absl::Status& why);

}  // namespace chasqui::net
