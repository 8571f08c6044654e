// Firebase Cloud Messaging's HTTP v1 API, with the OAuth token of a service account (RFC 7523).
#pragma once

#include <memory>
#include <string>

#include "runtime/services/push/app_service.h"

namespace chasqui {

// `service_account` is the JSON file that Firebase issues.
[[nodiscard]] absl::StatusOr<std::shared_ptr<AppService>> open_fcm(const PushAppConfig& config,
                                                                   const std::string& service_account);

}  // namespace chasqui
