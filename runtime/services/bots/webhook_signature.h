// Signs outgoing webhooks by the Standard Webhooks scheme: HMAC-SHA256 of "ID.TIMESTAMP.BODY".
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "runtime/outbound/http_sender.h"

namespace chasqui::outbound {

// `secret_bytes` is the raw key, not its "whsec_" form. Every retry of an event has the same `id`, which must not
// contain a dot. `now_s` is the Unix time of this attempt.
[[nodiscard]] Request signed_webhook(std::string url, std::string_view secret_bytes, std::string_view id,
                                     std::int64_t now_s, std::string json_body);

}  // namespace chasqui::outbound
