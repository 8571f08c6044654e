// Reads and shows the configuration key push.apps.
#pragma once

#include <string>

#include "runtime/config/config_keys.h"

namespace chasqui {

[[nodiscard]] absl::Status read_push_apps(Config& config, const toml::node& node);
[[nodiscard]] std::string push_apps_text(const Config& config);

}  // namespace chasqui
