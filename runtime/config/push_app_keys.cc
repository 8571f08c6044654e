#include "runtime/config/push_app_keys.h"

#include <algorithm>
#include <sstream>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"

namespace chasqui {
namespace {

constexpr std::size_t kPushAppsMax = 16;

constexpr std::pair<const char*, std::string PushAppConfig::*> kPushAppTexts[] = {
    {"service", &PushAppConfig::service}, {"key_file", &PushAppConfig::key_file}, {"key_id", &PushAppConfig::key_id},
    {"team_id", &PushAppConfig::team_id}, {"topic", &PushAppConfig::topic},       {"url", &PushAppConfig::url}};
constexpr std::pair<const char*, bool PushAppConfig::*> kPushAppFlags[] = {
    {"sandbox", &PushAppConfig::is_sandbox}, {"plain_previews", &PushAppConfig::has_plain_previews}};

// These return what is wrong, or an empty string.
std::string read_push_app_key(const std::string& key, const toml::node& node, PushAppConfig& app) {
  for (const auto& [name, member] : kPushAppTexts) {
    if (key != name) continue;
    app.*member = std::string(absl::StripAsciiWhitespace(node.value_or(std::string())));
    return node.is_string() ? "" : key + " must be a string";
  }
  for (const auto& [name, member] : kPushAppFlags) {
    if (key != name) continue;
    app.*member = node.value_or(false);
    return node.is_boolean() ? "" : key + " must be true or false";
  }
  return key + " is not a known key: use service, key_file, key_id, team_id, topic, sandbox, plain_previews or url";
}

std::string fault_of_push_app(const PushAppConfig& app) {
  const auto is_name = [](char c) { return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '_' || c == '-'; };
  if (app.name.size() < 2 || app.name.size() > 32 || !std::ranges::all_of(app.name, is_name))
    return "the name must have 2 to 32 of a-z, 0-9, '_' and '-'";
  if (app.service != "apns" && app.service != "fcm") return R"(service must be "apns" or "fcm")";
  if (app.key_file.empty())
    return "key_file is missing: name Apple's .p8 file, or the JSON of a Firebase service account";
  if (app.service == "fcm") {
    const bool has_apns_keys = !app.key_id.empty() || !app.team_id.empty() || !app.topic.empty() || app.is_sandbox;
    return has_apns_keys ? "key_id, team_id, topic and sandbox are only for APNs: remove them" : "";
  }
  for (const auto& [key, id] : {std::pair("key_id", app.key_id), std::pair("team_id", app.team_id)}) {
    if (id.size() != 10 || !std::ranges::all_of(id, absl::ascii_isalnum))
      return absl::StrCat(key, " is \"", id, "\": copy its 10 characters from your Apple developer account");
  }
  if (app.topic.empty() || !std::ranges::all_of(app.topic, absl::ascii_isgraph))
    return "topic must be the app's bundle ID, such as \"org.example.chat\"";
  return "";
}

std::string read_push_app(const toml::node& node, const std::vector<PushAppConfig>& others, PushAppConfig& app) {
  if (!node.is_table()) return "write it as the table [push.apps.NAME]";
  for (const auto& [key, value] : *node.as_table()) {
    if (std::string fault = read_push_app_key(std::string(key.str()), value, app); !fault.empty()) return fault;
  }
  if (std::string fault = fault_of_push_app(app); !fault.empty()) return fault;
  // Requests to one host share connections, and APNs binds a connection to the first key that it sees.
  for (const PushAppConfig& other : others) {
    const bool is_same_host =
        other.service == app.service && other.is_sandbox == app.is_sandbox && other.url == app.url;
    if (is_same_host && (other.team_id != app.team_id || other.key_id != app.key_id))
      return "its team_id and key_id must be those of " + other.name + ", because both use one connection to APNs";
  }
  return "";
}

}  // namespace

absl::Status read_push_apps(Config& config, const toml::node& node) {
  if (!node.is_table() || node.as_table()->size() > kPushAppsMax)
    return absl::InvalidArgumentError(
        absl::StrCat("must be at most ", kPushAppsMax, " tables such as [push.apps.ios]"));
  std::vector<PushAppConfig> apps;
  for (const auto& [name, table] : *node.as_table()) {
    PushAppConfig app;
    app.name = name.str();
    if (const std::string fault = read_push_app(table, apps, app); !fault.empty())
      return absl::InvalidArgumentError(absl::StrCat("has a mistake in the app \"", app.name, "\": ", fault));
    apps.push_back(std::move(app));
  }
  config.push_apps = std::move(apps);
  return absl::OkStatus();
}

std::string push_apps_text(const Config& config) {
  std::ostringstream out;
  out << '{';
  for (const PushAppConfig& app : config.push_apps) {
    out << (&app == config.push_apps.data() ? "" : ", ") << app.name << " = {";
    for (const auto& [name, member] : kPushAppTexts) {
      if (!(app.*member).empty()) out << name << " = " << toml::value(app.*member) << ", ";
    }
    out << std::boolalpha << "sandbox = " << app.is_sandbox << ", plain_previews = " << app.has_plain_previews << '}';
  }
  out << '}';
  return out.str();
}

}  // namespace chasqui
