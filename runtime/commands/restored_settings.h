// Brings back the settings that the nodes of a cluster shared, such as who may register. A node that has joined keeps
// them only in its data directory, so the operator's configuration may lack them.
#pragma once

#include <map>
#include <string>

#include "core/backup/succession.h"
#include "runtime/commands/job.h"

namespace chasqui::restore {

using SettingValues = std::map<std::string, std::string>;  // TOML values by key

// Returns the recorded settings in which `config` differs, and reports them. `members` are the last ones of `history`.
[[nodiscard]] absl::StatusOr<SettingValues> find_missing_settings(Job& job, const backup::Repository& history,
                                                                  const backup::NewestHeads& members,
                                                                  const Config& config);
// Makes them the defaults of the data directory, and warns of those that will have no effect.
[[nodiscard]] absl::Status install_settings(Job& job, const SettingValues& settings, const std::string& data_dir);

}  // namespace chasqui::restore
