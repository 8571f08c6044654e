#include "runtime/commands/restored_settings.h"

#include <algorithm>
#include <boost/json.hpp>
#include <iterator>
#include <optional>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "net/peer/joining.h"
#include "runtime/backup/members.h"
#include "runtime/config/shared_settings.h"
#include "storage/durable_file.h"

namespace chasqui::restore {
namespace {

SettingValues recorded_values(const backup::format::StreamHead& head) {
  SettingValues values;
  for (const auto& setting : head.member().settings()) values[setting.key()] = setting.value();
  return values;
}

// All nodes of a parallel restore must choose the same, so the member with the lowest number decides.
SettingValues agreed_values(Job& job, const backup::NewestHeads& members) {
  const auto& [first, first_head] = *members.begin();
  SettingValues chosen = recorded_values(first_head);
  for (const auto& [node, head] : members) {
    SettingValues differing;
    std::ranges::set_symmetric_difference(chosen, recorded_values(head), std::inserter(differing, differing.end()));
    for (const auto& [key, value] : differing)
      job.warn(absl::StrCat("the nodes had different values of ", key, ", and the restore uses that of node ", first));
  }
  return chosen;
}

absl::StatusOr<std::optional<SettingValues>> read_settings(Job& job, const backup::Repository& history,
                                                           const backup::NewestHeads& members) {
  const auto creator = history.read<backup::format::StreamHead>(backup::creator_path);
  if (!absl::IsDataLoss(creator.status())) CHASQUI_TRY(creator.status());
  const auto is_newer = [&](const auto& one) { return !creator.ok() || one.second.time_ms() >= creator->time_ms(); };
  if (std::ranges::any_of(members, is_newer)) return std::optional(agreed_values(job, members));
  return creator.ok() ? std::optional(recorded_values(*creator)) : std::nullopt;
}

}  // namespace

absl::StatusOr<SettingValues> find_missing_settings(Job& job, const backup::Repository& history,
                                                    const backup::NewestHeads& members, const Config& config) {
  CHASQUI_ASSIGN(recorded, read_settings(job, history, members));
  SettingValues missing;
  if (!recorded) {
    job.notice(
        "this backup has no record of the cluster's settings. Before you start the server, make sure that its "
        "configuration has them, above all accounts.registration and accounts.require_totp");
    return missing;
  }
  for (const SharedSetting& own : shared_settings_of(config)) {
    if (const auto found = recorded->find(own.key); found != recorded->end() && found->second != own.value)
      missing.insert(*found);
  }
  if (missing.empty()) return missing;
  job.result["restored_settings"] = boost::json::value_from(missing);
  job.notice(absl::StrCat("these settings from the backup become defaults, in the data directory's ",
                          shared_settings_file, ":\n  ", absl::StrJoin(missing, "\n  ", absl::PairFormatter(" = "))));
  return missing;
}

absl::Status install_settings(Job& job, const SettingValues& settings, const std::string& data_dir) {
  if (settings.empty()) return absl::OkStatus();
  const std::string content = absl::StrCat(
      "# The settings that a restore has found in the backup, but not in the configuration.\n"
      "# chasquid reads this file at each start. You may edit it. The node's own configuration overrides it.\n",
      absl::StrJoin(settings, "\n", absl::PairFormatter(" = ")), "\n");
  CHASQUI_TRY(storage::write_file(data_dir, shared_settings_file, content));
  if (job.args.configs.empty()) return absl::OkStatus();  // The server's configuration is unknown.
  const absl::StatusOr<Config> combined = job.args.load_config(job.args.configs.front(), data_dir);
  if (!combined.ok()) {
    job.warn(absl::StrCat("the configuration does not fit the restored settings: ", combined.status().message()));
    return absl::OkStatus();
  }
  for (const SharedSetting& used : shared_settings_of(*combined)) {
    const auto wanted = settings.find(used.key);
    if (wanted == settings.end() || wanted->second == used.value) continue;
    job.warn(absl::StrCat(used.key, " was ", wanted->second, ", but with this configuration it is ", used.value));
  }
  return absl::OkStatus();
}

}  // namespace chasqui::restore
