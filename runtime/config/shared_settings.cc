#include "runtime/config/shared_settings.h"

#include <algorithm>
#include <array>
#include <boost/json.hpp>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "core/base/text.h"
#include "runtime/config/config_environment.h"
#include "runtime/config/config_keys.h"
#include "runtime/config/config_text.h"
#include "runtime/config/limits_text.h"

namespace chasqui {
namespace {

// The relay's URLs may differ between regions, but they are neither local nor secret.
bool is_copied_on_join(const KeyRow& row) {
  return row.sharing == Sharing::Value || row.path == "calls.turn_urls";
}

// KeyRow::show() does not escape strings, and must not start to, because older nodes compare its result with theirs.
std::string escaped_setting(const std::string& shown) {
  const auto quote = [](const std::string& raw) { return boost::json::serialize(boost::json::string_view(raw)); };
  if (shown.starts_with('"')) return quote(shown.substr(1, shown.size() - 2));
  if (!shown.starts_with("[\"")) return shown;
  std::vector<std::string> elements = absl::StrSplit(shown.substr(2, shown.size() - 4), "\", \"");
  std::ranges::transform(elements, elements.begin(), quote);
  return absl::StrCat("[", absl::StrJoin(elements, ", "), "]");
}

}  // namespace

std::string shared_settings_text(const Config& config) {
  std::string out =
      "# The settings that must agree on all nodes, as the inviting node had them when this node joined.\n"
      "# chasquid reads this file at each start, and never changes it. You may edit it.\n"
      "# The node's own configuration overrides it. A value that is commented out is the default.\n";
  if (const std::vector<std::string> keys = uncopied_keys(config); !keys.empty()) {
    absl::StrAppend(&out, "#\n# These keys were not copied. Set them in the node's own configuration:\n#   ",
                    absl::StrJoin(keys, "\n#   "), "\n");
  }
  std::string section;
  // As a comment, a default does not stop an older version that lacks its key.
  for (const auto& [key, value, is_default] : shared_settings_of(config)) {
    const std::size_t dot = key.find('.');
    if (key.substr(0, dot) != section) {
      section = key.substr(0, dot);
      absl::StrAppend(&out, "\n[", section, "]\n");
    }
    absl::StrAppend(&out, is_default ? "# " : "", key.substr(dot + 1), " = ", value, "\n");
  }
  return out;
}

std::vector<SharedSetting> shared_settings_of(const Config& config) {
  std::vector<SharedSetting> out;
  const auto add = [&out](std::string_view key, const std::string& value, bool is_default) {
    out.push_back({std::string(key), escaped_setting(value), is_default});
  };
  const auto add_row = [&](const KeyRow& row) {
    const std::string value = row.show(config);
    add(row.path, value, value == row.show(Config()) && !ConfigEnvironment::can_change_default(row.path));
  };
  for (const KeyRow& row : config_key_rows()) {
    if (is_copied_on_join(row)) add_row(row);
  }
  add_row(limits_profile_row());
  const Limits profile = config.limits_profile == "bench" ? Limits::bench() : Limits();
  for (const LimitRow& row : limit_rows()) {
    if (!is_shared_limit(row)) continue;
    const std::uint64_t value = config.limits.*row.member;
    add(absl::StrCat("limits.", text(row.name)), absl::StrCat(value), value == profile.*row.member);
  }
  return out;
}

std::vector<std::string> uncopied_keys(const Config& config) {
  // These sections and the top-level keys describe one machine, and no feature depends on them.
  constexpr auto of_machine = std::to_array<std::string_view>({"node", "cluster", "storage", "metrics", "log"});
  std::vector<std::string> keys;
  for (const KeyRow& row : config_key_rows()) {
    const std::string_view section = row.path.substr(0, row.path.find('.'));
    if (section == row.path || std::ranges::count(of_machine, section) > 0 || is_copied_on_join(row)) continue;
    if (row.show(config) != row.show(Config())) keys.emplace_back(row.path);
  }
  return keys;
}

absl::StatusOr<Config> inherit_settings(const std::string& path, const Config& own, Config defaults) {
  const absl::StatusOr<std::string> content = read_config_file(path);
  if (!content.ok()) return content.status();
  absl::StatusOr<Config> parsed = parse_config(*content, path, std::nullopt, std::move(defaults));
  if (!parsed.ok()) return parsed;
  Config inherited = *std::move(parsed);
  if (inherited.data_dir != Config().data_dir)
    return absl::InvalidArgumentError(absl::StrCat(path, " cannot set data_dir: move it to the node's configuration"));
  if (own.object_store_keys.empty() && inherited.object_store_keys.empty()) {
    inherited.object_store.clear();
    inherited.direct_transfers = false;
  }
  if (own.calls_turn_secret_file.empty() && inherited.calls_turn_secret_file.empty()) inherited.calls_turn_urls.clear();
  return inherited;
}

}  // namespace chasqui
