// Carries out the ExternalWork of a process's nodes: webhook deliveries, push notifications, link previews, single
// sign-on, time zones and the health report.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/base/account_policy.h"
#include "runtime/base/dependency_health.h"
#include "runtime/config/config.h"
#include "runtime/outbound/http_sender.h"
#include "runtime/services/identity/oidc.h"
#include "runtime/services/identity/sso_log.h"
#include "runtime/services/previews/link_previewer.h"
#include "runtime/services/push/push_sender.h"

namespace chasqui {

[[nodiscard]] AccountPolicy account_policy(const Config& config);
// Checks and normalizes the keys of [calls], and reads the secret into `config`.
[[nodiscard]] absl::Status load_relay(Config& config);

class Integrations {
 public:
  // Receives a serialized api.ExternalResponse, on any thread and possibly before run() returns.
  using Done = std::function<void(std::string)>;
  // Provides the JSON of the admin commands `cluster` and `stats`.
  using HealthSource = std::function<void(std::function<void(const std::string& cluster, const std::string& stats)>)>;

  // Checks the configuration of these services and reads the client secret. It contacts nobody.
  [[nodiscard]] static absl::StatusOr<std::unique_ptr<Integrations>> open(const Config& config);

  Integrations(const Config& config, outbound::SenderConfig sender, outbound::OidcConfig oidc,
               std::vector<PushApp> apps);
  ~Integrations() { sender_.stop(); }

  // Thread-safe. `request` is a serialized api.ExternalRequest.
  // Unless `silence` is empty, webhooks and pushes fail with that reason.
  void run(const std::string& request, const std::string& silence, const HealthSource& health, const Done& done);

  // Records the outcomes of requests to the sign-on provider, APNs and FCM in `health`, which outlives this object.
  // Call it first.
  void report_to(DependencyHealth& health) {
    health_ = &health;
    push_.report_to(health);
  }
  // Contacts the sign-on provider, unless there is none or the last probe is still running.
  void probe_sign_on();

  // Sets the peers, as HOST:PORT, which no outbound request may reach.
  void set_cluster_hosts(const std::vector<std::string>& host_ports);

  [[nodiscard]] boost::json::object push_attempts() const { return push_.attempts(); }
  [[nodiscard]] const std::string& oidc_client_secret() const { return oidc_client_secret_; }

 private:
  enum class SignOnStep : std::uint8_t { Discovery, Login };  // The second can fail although the first works.

  void record(SignOnStep step, const absl::Status& outcome);
  void sign_on(const api::ExternalRequest& work, const Done& done);

  outbound::HttpSender sender_;
  const std::string oidc_client_secret_;
  outbound::OidcClient oidc_;
  PushSender push_;
  LinkPreviewer previewer_;
  std::vector<std::string> origins_;  // http.public
  SsoLog sso_log_;
  const bool has_sign_on_;
  DependencyHealth* health_ = nullptr;
  std::atomic<bool> is_probing_ = false;
};

}  // namespace chasqui
