#include "runtime/operations/diagnostic_bundle.h"

#include <prometheus/text_serializer.h>

#include <algorithm>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "net/clock.h"
#include "runtime/config/config_keys.h"
#include "runtime/config/limits_text.h"

namespace chasqui {
namespace {

// Each list is a string of words. A path of the status does not mention array indexes.
constexpr std::pair<std::string_view, const char*> public_status_members[] = {
    {"",
     "processes moving map_at feature_level awaits_upgrade places shards without_leader held_here incomplete "
     "store_damaged store_rebuilding clock_unconfirmed shards_with_gaps backup warnings cells copies fatal_pairs"},
    {"/copies", "shard process source bytes percent remaining_s restarts"},
    {"/processes", "process state standing leads holds awaits_repair version commit zone region degraded activity"},
    {"/processes/activity", "messages_per_second stage_ms"},
    {"/processes/activity/stage_ms", "queue disk_sync replication apply delivery"},
    {"/cells", "cell state region first_shard shards nodes messages_per_minute sessions load_percent"},
    {"/warnings", "code subject nodes"},
    {"/backup", "recovery_point recovery_point_age_ms is_late holdbacks"},
    {"/backup/holdbacks", "reason shard node first last time"},
};
constexpr char warnings_with_public_subject[] =
    "certificate_expiring certificate_expired cell_filling setting_differs node_degraded node_slow wrong_data "
    "dependency_failing shards_at_risk";
constexpr char public_text_settings[] =
    "accounts.registration accounts.trust accounts.require_totp oidc.client_auth_method log.format log.level "
    "limits.profile";
constexpr char public_metric_labels[] =
    "node peer version commit certificate key queue event limit reason kind outcome stage resource route method status "
    "dependency";

bool is_word_of(const char* list, std::string_view word) {
  const std::vector<std::string> words = absl::StrSplit(list, ' ');
  return std::ranges::find(words, word) != words.end();
}

class StatusFilter {
 public:
  boost::json::value filtered(const boost::json::value& value, const std::string& path) {
    if (value.is_array()) {
      boost::json::array elements;
      for (const boost::json::value& element : value.get_array()) elements.push_back(filtered(element, path));
      return elements;
    }
    if (!value.is_object()) return value;
    boost::json::object members;
    for (const auto& member : value.get_object()) {
      const std::string name(member.key());
      if (!is_public(value.get_object(), path, name)) continue;
      const bool is_place = name == "region" || name == "zone";
      members[name] = is_place ? alias(name, member.value()) : filtered(member.value(), absl::StrCat(path, "/", name));
    }
    return members;
  }

 private:
  static bool is_public(const boost::json::object& object, const std::string& path, const std::string& name) {
    const auto lists_it = [&](const auto& row) { return row.first == path && is_word_of(row.second, name); };
    return std::ranges::any_of(public_status_members, lists_it) &&
           (name != "subject" || is_word_of(warnings_with_public_subject, object.at("code").as_string()));
  }

  // Numbers the regions and the zones, which preserves the cluster's topology.
  boost::json::value alias(const std::string& kind, const boost::json::value& name) {
    std::map<std::string, std::size_t>& numbers = aliases_[kind];
    const std::size_t number = numbers.try_emplace(boost::json::serialize(name), numbers.size() + 1).first->second;
    return boost::json::string(absl::StrCat(kind, "-", number));
  }

  std::map<std::string, std::map<std::string, std::size_t>> aliases_;
};

boost::json::object public_settings(const Config& config) {
  const Config defaults;
  boost::json::object settings;
  const auto add = [&](const KeyRow& row) {
    const std::string toml = row.show(config);
    boost::system::error_code error;
    const boost::json::value value = boost::json::parse(toml, error);
    const bool is_public = value.is_number() || value.is_bool() || toml == row.show(defaults) ||
                           is_word_of(public_text_settings, row.path);
    settings[row.path] = is_public && !error ? value : boost::json::value("(set)");
  };
  std::ranges::for_each(config_key_rows(), add);
  add(limits_profile_row());
  for (const LimitRow& row : limit_rows()) settings["limits." + std::string(row.name)] = config.limits.*row.member;
  return settings;
}

// Returns the lines of Prometheus's text format.
boost::json::array public_metrics(std::vector<prometheus::MetricFamily> families) {
  const auto is_private = [](const prometheus::ClientMetric& series) {
    return !std::ranges::all_of(series.label,
                                [](const auto& label) { return is_word_of(public_metric_labels, label.name); });
  };
  for (prometheus::MetricFamily& family : families)
    family.help = std::erase_if(family.metric, is_private) > 0 ? "Series with private labels were omitted." : "";
  const std::vector<std::string> lines =
      absl::StrSplit(prometheus::TextSerializer().Serialize(families), '\n', absl::SkipEmpty());
  boost::json::array listed(lines.begin(), lines.end());
  return listed;
}

}  // namespace

boost::json::object diagnostic_bundle(const boost::json::value& status, const Config& config,
                                      std::vector<prometheus::MetricFamily> metrics) {
  return {{"time_ms", now().wall.ms},
          {"status", StatusFilter().filtered(status, "")},
          {"settings", public_settings(config)},
          {"metrics", public_metrics(std::move(metrics))}};
}

}  // namespace chasqui
