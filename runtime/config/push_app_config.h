// One table [push.apps.NAME]: a phone app that is notified through APNs or FCM (docs/operating/phone_apps.md).
#pragma once

#include <string>

namespace chasqui {

struct PushAppConfig {
  std::string name;
  std::string service;  // "apns" or "fcm"
  std::string key_file;
  std::string key_id;  // this and the next three: only for APNs
  std::string team_id;
  std::string topic;
  bool is_sandbox = false;
  std::string url;  // empty: the vendor's
  bool has_plain_previews = false;

  bool operator==(const PushAppConfig&) const = default;
};

}  // namespace chasqui
