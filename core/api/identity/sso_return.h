// Decides where the browser goes after the identity provider, and thus who receives the authorization code.
//
// The provider echoes the state "TARGET.STATE", so any node can handle the callback. TARGET is 0 for the web client, a
// loopback port (RFC 8252), or "u" and the Base64url of an app's URL. Anyone can forge it, so it is checked again.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "core/base/account_policy.h"
#include "proto/api.pb.h"

namespace chasqui::api {

[[nodiscard]] absl::StatusOr<std::string> sso_target(const SsoStartRequest& request, const AccountPolicy& policy);

// The URL of a target, up to where the state is appended. Empty if the target is not allowed.
[[nodiscard]] std::optional<std::string> sso_return_prefix(std::string_view target, const AccountPolicy& policy);

}  // namespace chasqui::api
