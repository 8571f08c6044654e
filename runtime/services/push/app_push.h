// Turns a push message into a push for a phone app, and the verdict of APNs or FCM into the core's result.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "proto/api.pb.h"
#include "runtime/services/push/app_service.h"

namespace chasqui {

struct AppTarget {
  const PushApp* app = nullptr;
  std::string token;
};

// Returns INVALID_ARGUMENT unless the subscription names one of `apps`, with a token and keys that suit it.
[[nodiscard]] absl::StatusOr<AppTarget> find_app_target(const std::vector<PushApp>& apps,
                                                        const api::SetPushRequest& subscription);

// `bytes_max` limits the plaintext.
[[nodiscard]] absl::StatusOr<AppPush> compose_app_push(const AppTarget& target, const api::ExternalRequest::Push& push,
                                                       const std::string& origin, std::size_t bytes_max);

[[nodiscard]] api::ExternalResponse app_push_response(const PushApp& app, const outbound::Response& sent,
                                                      const AppVerdict& verdict);

}  // namespace chasqui
