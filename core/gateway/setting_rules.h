// Validates changes to account settings (docs/internals/add_a_feature.md).
#pragma once

#include "absl/status/statusor.h"
#include "core/base/ids.h"
#include "proto/client.pb.h"
#include "proto/log.pb.h"

namespace chasqui::gateway {

// Returns the command for a user's request, with the normalized value and the setting's quota. Returns InvalidArgument
// if the setting is unknown, or if its rule refuses the key or the value.
[[nodiscard]] absl::StatusOr<log::SetSetting> setting_command(UserId user, const client::SetSetting& request);

}  // namespace chasqui::gateway
