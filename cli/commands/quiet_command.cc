// `chasqui dnd` and `chasqui quiet-hours`: show or change when the account gets no notifications.
#include <algorithm>
#include <array>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "cli/commands/api_client.h"
#include "cli/commands/ask_once.h"
#include "cli/commands/commands.h"
#include "cli/format/json_members.h"
#include "cli/format/outcome.h"
#include "cli/format/printable.h"

namespace chasqui::cli {
namespace {

namespace json = boost::json;

constexpr char quiet_hours_path[] = "/v1/me/quiet-hours";

struct QuietRequest {
  const char* method = "GET";
  const char* path = do_not_disturb_path;
  json::object members = {};
};

// Expands a list such as "mon-wed,sat". A range may wrap around the end of the week. Returns false for an unknown day.
bool expand_weekdays(const std::string& typed, json::array& days) {
  constexpr std::array names{"mon", "tue", "wed", "thu", "fri", "sat", "sun"};
  const auto number_of = [&names](const std::string& name) {
    return static_cast<std::size_t>(std::find(names.begin(), names.end(), name) - names.begin());
  };
  const std::vector<std::string> ranges = absl::StrSplit(typed, ',');
  for (const std::string& range : ranges) {
    const std::vector<std::string> ends = absl::StrSplit(range, '-');
    const std::size_t first = number_of(ends.front());
    const std::size_t last = number_of(ends.back());
    if (ends.size() > 2 || first == names.size() || last == names.size()) return false;
    for (std::size_t day = first; day != last; day = (day + 1) % names.size()) days.emplace_back(names.at(day));
    days.emplace_back(names.at(last));
  }
  return true;
}

// The server checks the times.
absl::StatusOr<json::object> parse_typed_period(const std::string& typed) {
  const std::vector<std::string> parts = absl::StrSplit(absl::AsciiStrToLower(typed), '/');
  const std::vector<std::string> times = absl::StrSplit(parts.back(), '-');
  json::array days;
  if (parts.size() > 2 || times.size() != 2 || (parts.size() == 2 && !expand_weekdays(parts.front(), days)))
    return usage_error("invalid period '" + typed + "': use a form such as 22:00-07:00 or mon-fri/12:00-13:00");
  json::object period{{"start", times.front()}, {"end", times.back()}};
  period["days"] = std::move(days);
  return period;
}

// Returns an empty string if the zone has no IANA name.
std::string machine_time_zone() {
  const char* variable = std::getenv("TZ");  // NOLINT(concurrency-mt-unsafe): no other thread is running
  std::string name = variable != nullptr ? variable : "/etc/localtime";
  if (name.starts_with(':')) name.erase(0, 1);
  if (!name.starts_with('/')) return name;
  std::error_code error;
  if (std::filesystem::is_symlink(name, error)) name = std::filesystem::read_symlink(name, error).string();
  const std::string folder = "zoneinfo/";
  const std::size_t found = name.rfind(folder);
  return found == std::string::npos ? "" : name.substr(found + folder.size());
}

absl::StatusOr<QuietRequest> quiet_hours_request(const QuietOptions& quiet) {
  const bool has_periods = !quiet.words.empty() && quiet.words != std::vector<std::string>{"off"};
  if (!has_periods && !quiet.time_zone.empty())
    return usage_error("--time-zone needs the periods to which it applies: add one such as 22:00-07:00");
  if (!has_periods) return quiet.words.empty() ? QuietRequest() : QuietRequest{"DELETE", quiet_hours_path};
  json::array periods;
  for (const std::string& word : quiet.words) {
    absl::StatusOr<json::object> period = parse_typed_period(word);
    if (!period.ok()) return period.status();
    periods.emplace_back(*std::move(period));
  }
  const std::string time_zone = quiet.time_zone.empty() ? machine_time_zone() : quiet.time_zone;
  if (time_zone.empty())
    return usage_error("this machine's time zone has no name: pass one, as in --time-zone America/Lima");
  QuietRequest request{"PUT", quiet_hours_path};
  request.members["time_zone"] = time_zone;
  request.members["periods"] = std::move(periods);
  return request;
}

absl::StatusOr<QuietRequest> do_not_disturb_request(const QuietOptions& quiet) {
  QuietRequest request;
  if (quiet.for_s != 0) request.members["for_s"] = quiet.for_s;
  if (quiet.until_ms) request.members["until_ms"] = *quiet.until_ms;
  const bool turns_off = !quiet.words.empty() && quiet.words.front() == "off";
  if (turns_off && !request.members.empty())
    return usage_error("--for and --until turn do-not-disturb on: omit them or 'off'");
  if (!quiet.words.empty() || !request.members.empty()) request.method = turns_off ? "DELETE" : "PUT";
  return request;
}

std::string quiet_status_text(const json::object& status) {
  const auto until_ms = static_cast<std::int64_t>(number_at(status, "until_ms"));
  std::string lines = "Do-not-disturb is ";
  if (flag_at(status, "is_on")) {
    absl::StrAppend(&lines, "on until ", until_ms == 0 ? "you turn it off" : date_time(until_ms));
  } else {
    lines += "off";
  }
  std::vector<std::string> periods;
  for (const json::object& period : objects_at(status, "periods")) {
    const std::vector<std::string> days = strings_at(period, "days");
    periods.push_back(absl::StrCat(days.size() == 7 ? "" : absl::StrJoin(days, ",") + "/", string_at(period, "start"),
                                   "-", string_at(period, "end")));
  }
  const std::string hours = absl::StrCat(absl::StrJoin(periods, " "), " in ", string_at(status, "time_zone"));
  return absl::StrCat(lines, ".\nQuiet hours: ", periods.empty() ? "none" : printable(hours), ".\nNotifications are ",
                      flag_at(status, "is_quiet") ? "paused" : "not paused", " now.");
}

absl::Status show_or_change_quiet(const Options& options) {
  const absl::StatusOr<QuietRequest> request = options.command == Command::QuietHours
                                                   ? quiet_hours_request(options.quiet)
                                                   : do_not_disturb_request(options.quiet);
  if (!request.ok()) return request.status();
  const absl::StatusOr<ApiClient> api = ApiClient::logged_in(options);
  if (!api.ok()) return api.status();
  const absl::StatusOr<json::object> status = api->call(request->method, request->path, request->members);
  if (!status.ok()) return status.status();
  if (options.json) {
    print_json_line(*status);
  } else {
    std::puts(quiet_status_text(*status).c_str());
  }
  return absl::OkStatus();
}

}  // namespace

int run_quiet(const Options& options) {
  return finish_command(show_or_change_quiet(options));
}

}  // namespace chasqui::cli
