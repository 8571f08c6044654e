#include "runtime/config/config_environment.h"

#include <unistd.h>
#include <algorithm>
#include <array>
#include <set>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "core/base/text.h"
#include "net/origin.h"
#include "runtime/config/config_keys.h"
#include "runtime/config/config_text.h"
#include "runtime/config/limits_text.h"

namespace chasqui {
namespace {

std::string variable_for(std::string_view key) {
  return "CHASQUID_" + absl::AsciiStrToUpper(absl::StrReplaceAll(text(key), {{".", "_"}}));
}

std::string key_of_limit(const LimitRow& row) {
  return absl::StrCat("limits.", text(row.name));
}

absl::Status invalid_variable(std::string_view key, const std::string& value, const absl::Status& why) {
  return absl::InvalidArgumentError(absl::StrCat(variable_for(key), "=", value, ": ", text(key), " ", why.message()));
}

// Returns a table whose entry "value" has the type of `example`, a TOML value. Text that cannot be converted stays a
// string, which the key then rejects with its usual message.
toml::table typed_value(const std::string& value, std::string_view example) {
  const bool is_quoted = value.size() >= 2 && value.starts_with('"') && value.ends_with('"');
  const std::string bare = is_quoted ? value.substr(1, value.size() - 2) : value;  // as `docker --env-file` leaves it
  if (example.starts_with('"')) return toml::table{{"value", bare}};
  if (bool flag = false; (example == "true" || example == "false") && absl::SimpleAtob(bare, &flag))
    return toml::table{{"value", flag}};
  if (example.starts_with('[') && !bare.starts_with('[')) {
    toml::array list;
    for (const absl::string_view element : absl::StrSplit(bare, ',', absl::SkipWhitespace())) {
      list.push_back(std::string(absl::StripAsciiWhitespace(element)));
    }
    return toml::table{{"value", std::move(list)}};
  }
  const absl::StatusOr<std::string> line = clean_config_text("value = " + bare, "");
  try {
    return line.ok() ? toml::table(toml::parse(*line)) : toml::table{{"value", bare}};
  } catch (const toml::parse_error&) {
    return toml::table{{"value", bare}};
  }
}

// The variables that change only a default, each with the key whose default it changes.
constexpr std::array<std::pair<const char*, std::string_view>, 3> default_variables{
    {{"default_registration", "accounts.registration"},
     {"default_trust", "accounts.trust"},
     {"default_confine_applications", "accounts.confine_applications"}}};

}  // namespace

absl::StatusOr<ConfigEnvironment> ConfigEnvironment::read(const char* const* entries) {
  std::set<std::string> known{variable_for(limits_profile_row().path)};
  for (const auto& variable : default_variables) known.insert(variable_for(variable.first));
  for (const KeyRow& row : config_key_rows()) known.insert(variable_for(row.path));
  for (const LimitRow& row : limit_rows()) known.insert(variable_for(key_of_limit(row)));

  ConfigEnvironment environment;
  for (; *entries != nullptr; ++entries) {
    const std::pair<std::string, std::string> entry = absl::StrSplit(*entries, absl::MaxSplits('=', 1));
    if (entry.first == "HOME") environment.home_ = entry.second;
    if (!entry.first.starts_with("CHASQUID_")) continue;
    const std::string name(absl::StripSuffix(entry.first, known.contains(entry.first) ? "" : "_FILE"));
    if (!known.contains(name)) {
      environment.unknown_names_.push_back(entry.first);
      continue;
    }
    const absl::StatusOr<std::string> value = name == entry.first ? entry.second : read_config_file(entry.second);
    if (!value.ok()) return absl::InvalidArgumentError(absl::StrCat(entry.first, ": ", value.status().message()));
    if (value->find('\0') != std::string::npos) {
      return absl::InvalidArgumentError(
          absl::StrCat(entry.first, ": ", entry.second, " is not UTF-8 text: save it as UTF-8"));
    }
    const std::string trimmed(absl::StripAsciiWhitespace(absl::StripPrefix(*value, "\xEF\xBB\xBF")));
    if (!environment.values_.emplace(name, trimmed).second) {
      return absl::InvalidArgumentError(absl::StrCat("both ", name, " and ", name, "_FILE are set: unset one of them"));
    }
  }
  return environment;
}

const std::string* ConfigEnvironment::find(std::string_view key) const {
  const auto found = values_.find(variable_for(key));
  return found == values_.end() ? nullptr : &found->second;
}

std::optional<std::string> ConfigEnvironment::limits_profile() const {
  const std::string* value = find(limits_profile_row().path);
  return value == nullptr ? std::nullopt : typed_value(*value, "\"\"")["value"].value<std::string>();
}

absl::StatusOr<Config> ConfigEnvironment::defaults() const {
  Config config;
  for (const auto& [variable, key] : default_variables) {
    const std::string* value = find(variable);
    if (value == nullptr) continue;
    const KeyRow& row = *std::ranges::find(config_key_rows(), key, &KeyRow::path);
    const absl::Status status = row.set(config, typed_value(*value, row.show(config)).at("value"));
    if (!status.ok()) return invalid_variable(variable, *value, status);
  }
  return config;
}

bool ConfigEnvironment::can_change_default(std::string_view key) {
  return std::ranges::any_of(default_variables, [key](const auto& variable) { return variable.second == key; });
}

absl::Status ConfigEnvironment::apply(Config& config) const {
  for (const KeyRow& row : config_key_rows()) {
    const std::string* value = find(row.path);
    if (value == nullptr) continue;
    const absl::Status status = row.set(config, typed_value(*value, row.show(config)).at("value"));
    if (!status.ok()) return invalid_variable(row.path, *value, status);
  }
  for (const LimitRow& row : limit_rows()) {
    const std::string* value = find(key_of_limit(row));
    if (value == nullptr) continue;
    const auto number = read_config_number(typed_value(*value, "0").at("value"), 1, limit_value_max);
    if (!number.ok()) return invalid_variable(key_of_limit(row), *value, number.status());
    config.limits.*row.member = *number;
  }
  return absl::OkStatus();
}

absl::Status ConfigEnvironment::normalize(Config& config) const {
  for (std::vector<std::string>* origins : {&config.http_origins, &config.http_public}) {
    for (std::string& origin : *origins) origin = normalized_origin(origin);
  }
  for (std::string* path :
       {&config.data_dir, &config.tls_certificate, &config.tls_key, &config.peer_certificate, &config.peer_key,
        &config.peer_ca, &config.object_store_keys, &config.object_store_ca, &config.backup_destination,
        &config.backup_key_file, &config.backup_s3_keys, &config.backup_s3_ca, &config.oidc_client_secret_file,
        &config.calls_turn_secret_file, &config.outbound_ca}) {
    // Earlier versions created a directory that is literally named ~, and its data must still be found.
    if (!path->starts_with('~') || ::access(path->c_str(), F_OK) == 0) continue;
    if (home_.empty() || !(*path == "~" || path->starts_with("~/"))) {
      return absl::InvalidArgumentError(absl::StrCat(
          "cannot expand the path ", *path, home_.empty() ? " because HOME is not set" : "", ": use an absolute path"));
    }
    path->replace(0, 1, home_);
  }
  return absl::OkStatus();
}

}  // namespace chasqui
