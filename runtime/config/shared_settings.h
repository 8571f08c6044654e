// The file shared-settings.toml, with which a joining node inherits the settings of the inviting node.
//
// The inviting node renders it, and `chasqui cluster join` writes it into the new data directory, once. It changes only
// that node's defaults, so the node's own configuration overrides it. It contains no secret and no path.
// A restore writes the same file (runtime/commands/restored_settings.h).
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "runtime/config/config.h"

namespace chasqui {

struct SharedSetting {
  std::string key;
  std::string value;  // TOML
  bool is_default = false;
};
// Grouped by section.
[[nodiscard]] std::vector<SharedSetting> shared_settings_of(const Config& config);
[[nodiscard]] std::string shared_settings_text(const Config& config);

// Returns the keys that `config` sets and that a new node probably needs too, but that the file does not contain.
[[nodiscard]] std::vector<std::string> uncopied_keys(const Config& config);

// Returns `defaults` with the settings of the file at `path`. `own` is the node's configuration without that file.
// A feature that cannot start without a secret stays off until `own` names the secret. The nodes then warn of the
// difference.
[[nodiscard]] absl::StatusOr<Config> inherit_settings(const std::string& path, const Config& own, Config defaults);

}  // namespace chasqui
