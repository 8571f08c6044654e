// What APNs and FCM have in common: a credential that expires, one request for each push, and a verdict on its
// response.
#pragma once

#include <boost/json/object.hpp>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "runtime/config/push_app_config.h"
#include "runtime/outbound/http_sender.h"

namespace chasqui {

struct AppPush {
  std::string token;
  std::string ciphertext;  // base64url of an RFC 8291 body; empty if the device has no keys
  std::string title;       // this and the next three: empty, unless the app has plain previews
  std::string conversation;
  std::string tag;
  std::optional<std::uint64_t> badge;
  std::string body;
  std::uint32_t lifetime_s = 0;
};

struct AppVerdict {
  enum class Kind : std::uint8_t {
    Accepted,
    Gone,       // The service says that this token has ended.
    Throttled,  // This device or project gets too many pushes.
    TooLarge,
    Failed,  // The cause may be the server's configuration, so the subscription and the queue stay.
  };
  Kind kind = Kind::Accepted;
  std::string reason = {};  // the service's code
  std::string advice = {};
  std::uint32_t retry_after_ms_min = 0;
};

// Implementations are thread-safe.
class AppService {
 public:
  // Receives the Authorization header, on any thread and possibly before authorize() returns.
  using Authorized = std::function<void(const absl::StatusOr<std::string>&)>;

  AppService() = default;
  AppService(const AppService&) = delete;
  AppService& operator=(const AppService&) = delete;
  virtual ~AppService() = default;

  [[nodiscard]] virtual const char* name() const = 0;
  [[nodiscard]] virtual absl::Status check_token(std::string_view token) const = 0;
  virtual void authorize(outbound::HttpSender& http, std::int64_t now_s, const Authorized& done) = 0;
  // The result lacks the Authorization header.
  [[nodiscard]] virtual outbound::Request request(const AppPush& push, std::int64_t now_s) const = 0;
  // Forgets the credential if the response says that it has expired.
  [[nodiscard]] virtual AppVerdict judge(const outbound::Response& response, std::int64_t now_s) = 0;
};

struct PushApp {
  PushAppConfig config;
  std::shared_ptr<AppService> service;
};

// Reads the apps' keys. It contacts nobody.
[[nodiscard]] absl::StatusOr<std::vector<PushApp>> open_push_apps(const std::vector<PushAppConfig>& configs);

// Returns `code` if it looks like one that a service documents, and otherwise an empty string.
[[nodiscard]] std::string documented_code(std::string code);

}  // namespace chasqui
