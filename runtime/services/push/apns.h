// The Apple Push Notification service, with a provider token.
#pragma once

#include <boost/json/object.hpp>
#include <memory>
#include <string>

#include "runtime/services/push/app_service.h"

namespace chasqui {

// `sibling` is null, or an APNs service with the same key. Both then use one token, as they may use one connection.
[[nodiscard]] absl::StatusOr<std::shared_ptr<AppService>> open_apns(const PushAppConfig& config, const std::string& pem,
                                                                    const AppService* sibling);

// The dictionary "aps". It lets the app's notification service extension replace the alert.
[[nodiscard]] boost::json::object apns_dictionary(const AppPush& push);

}  // namespace chasqui
