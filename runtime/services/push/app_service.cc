#include "runtime/services/push/app_service.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "runtime/config/config_text.h"
#include "runtime/outbound/url.h"
#include "runtime/services/push/apns.h"
#include "runtime/services/push/fcm.h"

namespace chasqui {
namespace {

absl::StatusOr<std::shared_ptr<AppService>> open_app_service(PushAppConfig config, const std::vector<PushApp>& others) {
  if (!config.url.empty()) {
    const auto url = outbound::parse_url(config.url);
    if (!url.ok() || !url->is_https || url->has_path)
      return absl::InvalidArgumentError("url must have the form https://HOST or https://HOST:PORT");
    config.url = url->origin;
  }
  const absl::StatusOr<std::string> key = read_config_file(config.key_file);
  if (!key.ok())
    return absl::InvalidArgumentError(
        absl::StrCat("cannot read ", config.key_file, ": name a file that the server's user can read"));
  const auto sibling = std::ranges::find(others, config.key_id, [](const PushApp& app) { return app.config.key_id; });
  auto service = config.service == "fcm"
                     ? open_fcm(config, *key)
                     : open_apns(config, *key, sibling == others.end() ? nullptr : sibling->service.get());
  if (service.ok()) return service;
  return absl::InvalidArgumentError(absl::StrCat("cannot use ", config.key_file, ", because ",
                                                 service.status().message(),
                                                 ": save the file as the vendor has issued it"));
}

}  // namespace

absl::StatusOr<std::vector<PushApp>> open_push_apps(const std::vector<PushAppConfig>& configs) {
  std::vector<PushApp> apps;
  for (const PushAppConfig& config : configs) {
    auto service = open_app_service(config, apps);
    if (!service.ok())
      return absl::InvalidArgumentError(absl::StrCat("push.apps.", config.name, ": ", service.status().message()));
    apps.push_back({config, *std::move(service)});
  }
  return apps;
}

std::string documented_code(std::string code) {
  const auto is_plain = [](unsigned char c) { return absl::ascii_isalpha(c) || c == '_'; };
  return code.size() <= 40 && std::ranges::all_of(code, is_plain) ? std::move(code) : std::string();
}

}  // namespace chasqui
