// Carries out the ExternalWork of a process's nodes: webhook deliveries, single sign-on and the health report.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/base/account_policy.h"
#include "runtime/config/config.h"
#include "runtime/outbound/http_sender.h"
#include "runtime/outbound/oidc.h"

namespace chasqui {

[[nodiscard]] AccountPolicy account_policy(const Config& config);

class Integrations {
 public:
  // Receives a serialized api.ExternalResponse, on any thread and possibly before run() returns.
  using Done = std::function<void(std::string)>;
  // Provides the JSON of the admin commands `cluster` and `stats`.
  using HealthSource = std::function<void(std::function<void(const std::string& cluster, const std::string& stats)>)>;

  // Checks the [accounts], [oidc] and [outbound] sections and reads the client secret. It contacts nobody.
  [[nodiscard]] static absl::StatusOr<std::unique_ptr<Integrations>> open(const Config& config);

  Integrations(outbound::SenderConfig sender, outbound::OidcConfig oidc, std::vector<std::string> origins)
      : sender_(std::move(sender)), oidc_(std::move(oidc), sender_), origins_(std::move(origins)) {}
  ~Integrations() { sender_.stop(); }

  // Thread-safe. `request` is a serialized api.ExternalRequest.
  void run(const std::string& request, const HealthSource& health, const Done& done);

  [[nodiscard]] outbound::HttpSender& sender() { return sender_; }

 private:
  outbound::HttpSender sender_;
  outbound::OidcClient oidc_;
  std::vector<std::string> origins_;            // http.public
  std::atomic<std::int64_t> logged_minute_{0};  // of the last logged failure of the identity provider
};

}  // namespace chasqui
