// devices: where one is logged in. One of them can be renamed, or logged out at once; one more can be linked.
#include <algorithm>
#include <boost/json.hpp>
#include <cstdio>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "cli/args/typed_words.h"
#include "cli/commands/ask_once.h"
#include "cli/commands/commands.h"
#include "cli/commands/device_link.h"
#include "cli/format/outcome.h"
#include "cli/format/printable.h"
#include "cli/ipc/channel.h"

namespace chasqui::cli {
namespace {

namespace json = boost::json;

void print(const json::object& device) {
  if (const auto expires_ms = static_cast<std::int64_t>(number_at(device, "link_expires_ms")); expires_ms != 0) {
    std::puts(absl::StrCat(number_at(device, "device"), "  ", printable(string_at(device, "name"), " "),
                           ": unused login link, expires ", date_time(expires_ms))
                  .c_str());
    return;
  }
  // The server rounds the time of the last use down to the hour.
  const std::uint64_t seen_ms = std::max(number_at(device, "last_seen_ms"), number_at(device, "created_ms"));
  const std::string seen =
      flag_at(device, "online") ? "online" : absl::StrCat("last seen ", date_time(static_cast<std::int64_t>(seen_ms)));
  const std::string network = printable(string_at(device, "network"), " ");
  std::printf("%llu  %s: logged in %s, %s%s%s%s\n", static_cast<unsigned long long>(number_at(device, "device")),
              printable(string_at(device, "name"), " ").c_str(),
              date_time(static_cast<std::int64_t>(number_at(device, "created_ms"))).c_str(), seen.c_str(),
              flag_at(device, "this") ? " (this one)" : "", network.empty() ? "" : ", from ", network.c_str());
}

// The server accepts any number, so that a revocation can be repeated. A typing error must not pass unnoticed.
absl::Status warn_of_unknown_device(const Options& options) {
  const absl::StatusOr<json::object> answer = ask_for(options, {{"devices", json::object()}}, "devices");
  if (!answer.ok()) return answer.status();
  const json::value* all = answer->if_contains("devices");
  const auto is_target = [&](const json::value& one) {
    return one.is_object() && number_at(one.get_object(), "device") == options.device.number;
  };
  if (all != nullptr && all->is_array() && std::ranges::none_of(all->get_array(), is_target))
    print_notice(absl::StrCat("chasqui: warning: device ", options.device.number,
                              " was not logged in: check the number in the list"));
  return absl::OkStatus();
}

absl::Status carry_out(const Options& options) {
  const DeviceOptions& wanted = options.device;
  if (wanted.links) {
    if (absl::Status used = show_device_link(options); !used.ok()) return used;
  }
  if (wanted.ends && wanted.name) return usage_error("pass either --revoke or --name, not both");
  json::object body;
  if (wanted.number != 0) body["device"] = wanted.number;
  if (wanted.ends) {
    if (absl::Status status = warn_of_unknown_device(options); !status.ok()) return status;
    body["end"] = true;
  }
  if (wanted.name) {
    if (!is_utf8(*wanted.name))
      return absl::InvalidArgumentError("the name is not UTF-8, so nothing was changed: convert it to UTF-8");
    body["name"] = tidy_name(*wanted.name);
  }
  const absl::StatusOr<json::object> answer = ask_for(options, {{"devices", std::move(body)}}, "devices");
  if (!answer.ok()) return answer.status();
  const json::value* all = answer->if_contains("devices");
  const bool is_list = all != nullptr && all->is_array();
  if (!is_list)
    return absl::InternalError(
        "the chasqui process using this client data directory returned no device list: close it and try again");
  for (const json::value& one : all->get_array()) {
    if (!one.is_object()) continue;
    options.json ? void(std::printf("%s\n", json::serialize(one).c_str())) : print(one.get_object());
  }
  return std::fflush(stdout) == 0 ? absl::OkStatus() : absl::DataLossError("stdout cannot be written");
}

}  // namespace

int run_devices(const Options& options) {
  const absl::Status status = carry_out(options);
  report(status);
  return exit_code(status);
}

}  // namespace chasqui::cli
