// Sends HTTP requests to URLs that users or administrators chose, with a guard against server-side request forgery.
//
// Only HTTPS on port 443 of a public address outside this cluster is reachable, unless the origin is exempt. The guard
// checks the address that is being connected to, so DNS rebinding cannot evade it. Redirects are not followed, and
// proxy environment variables are ignored. send_queue.h has the limits on concurrency.
//
// A sender is thread-safe, and its thread starts with the first request. Errors name the origin,
// but never a URL's path or a response body, which can be secret.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"

namespace chasqui::outbound {

using Clock = std::chrono::steady_clock;

struct SenderConfig {
  std::vector<std::string> allowed_origins;  // Exempt from the guard, and reached without the proxy.
  std::string ca_file;                       // PEM certificates to trust in addition to the system's.
  std::string proxy;                         // It resolves host names, so it must filter addresses itself.
};

// Each lane has its own queue and capacity, so that one kind of request cannot starve another.
enum class Lane : std::uint8_t {
  Background,
  Interactive,
  Push,
  SlowPush,  // The sender moves a push here if the previous request to its URL timed out.
};

struct Request {
  std::string url;
  std::vector<std::pair<std::string, std::string>> headers;
  std::string user_agent = "Chasqui";
  std::optional<std::string> body;        // The method is POST if there is a body, and otherwise GET.
  std::size_t response_bytes_max = 4096;  // A longer response body is truncated.
  std::uint32_t timeout_ms = 10'000;      // Applies separately to the wait in the queue and to the transfer.
  Clock::time_point deadline = Clock::time_point::max();  // Limits the wait and the transfer together.
  Lane lane = Lane::Background;
  bool accepts_gzip = false;  // response_bytes_max then applies both before and after decompression.
  bool is_trusted = false;    // The operator configured this origin: allows any HTTPS address, and HTTP on loopback.
  bool is_for_guest = false;  // The exempt origins are refused.
};

struct Response {
  unsigned status = 0;
  std::string body;
  std::string content_type;
  std::string location;
  std::string wns_error;             // The header in which Microsoft's push service explains a refusal.
  std::uint32_t retry_after_ms = 0;  // From Retry-After, and at most a day. It is 0 without that header.
  bool is_truncated = false;         // The body was too long, or did not arrive completely.
};

// Checks a list of exempt origins. The error names the configuration key `key`.
[[nodiscard]] absl::Status check_origins(const char* key, const std::vector<std::string>& origins);
[[nodiscard]] absl::Status check_sender_config(const SenderConfig& config);

class HttpSender {
 public:
  using Callback = std::function<void(absl::StatusOr<Response>)>;

  explicit HttpSender(SenderConfig config);
  ~HttpSender();

  // Returns INVALID_ARGUMENT if the URL is malformed, or if the guard can refuse it without resolving its host name.
  [[nodiscard]] absl::Status check_url(std::string_view url, bool is_for_guest = false) const;

  // Calls `done` once, unless the sender stops first. It runs on the sender's thread, or before send() returns if the
  // request is refused immediately. It may call send(), but must not block or call stop().
  //
  // Every HTTP status is a Response. The errors are INVALID_ARGUMENT (a malformed request or the guard),
  // RESOURCE_EXHAUSTED (the request was not sent because too many are pending) and UNAVAILABLE (DNS, TCP or TLS).
  void send(Request request, Callback done);

  // Sets the peers, as HOST:PORT. The guard refuses their addresses as it refuses this machine's.
  void set_cluster_hosts(std::vector<std::string> host_ports);

  // Discards pending and later requests. No callback runs after it returns. It may be called repeatedly.
  void stop();

 private:
  class Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace chasqui::outbound
