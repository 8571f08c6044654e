// Gives each APNs or FCM token to one login (docs/decisions/0081-app-tokens-are-endpoints.md).
//
// A phone keeps its token when its user changes, and the server never hears of a logout that happened offline. So a
// record names the login that has registered the token last, and each push to the token reads that record first.
#pragma once

#include <string>
#include <string_view>

#include "core/api/call.h"

namespace chasqui::api {

inline constexpr std::string_view app_endpoint_prefix = "app://";

// Such an endpoint has the form "app://NAME/TOKEN".
[[nodiscard]] inline bool is_app_endpoint(std::string_view endpoint) {
  return endpoint.starts_with(app_endpoint_prefix);
}

struct AppEndpoint {
  std::string_view app;
  std::string_view token;  // empty if the endpoint is malformed
};
[[nodiscard]] AppEndpoint parse_app_endpoint(std::string_view endpoint);

// Whether another login than `device` of `call.caller` owns the endpoint. It is false for Web Push.
Task<bool> is_token_taken(Call& call, DeviceId device, std::string endpoint);
// Call this before the subscription is stored. It does nothing for Web Push.
Task<> take_token(Call& call, DeviceId device, std::string endpoint);

}  // namespace chasqui::api
