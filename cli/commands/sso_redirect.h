// Receives the redirect that ends a single sign-on (RFC 8252, section 7.3).
//
// A browser on this machine requests http://127.0.0.1:PORT/?state=...&code=... itself. A browser on another machine
// fails to, and the user pastes that address on stdin. Requests and lines with another state are rejected, and the wait
// continues.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "cli/home/file.h"
#include "core/base/now.h"

namespace chasqui::cli {

class SsoRedirect {
 public:
  explicit SsoRedirect(std::string state) : state_(std::move(state)) {}

  // Listens on a free port of 127.0.0.1, and returns the port.
  [[nodiscard]] absl::StatusOr<std::uint16_t> listen();

  // Returns the authorization code, PERMISSION_DENIED with the provider's error, or DEADLINE_EXCEEDED.
  [[nodiscard]] absl::StatusOr<std::string> wait(Duration timeout);

 private:
  // Browsers open spare connections and leave them idle. At the limit, the oldest is closed.
  static constexpr std::size_t connections_max = 16;
  static constexpr std::size_t input_bytes_max = 64 * 1024;  // of a request or a pasted line

  struct Connection {
    Descriptor socket;
    std::string request;
  };

  void accept_connection();
  void read_request(Connection& connection);
  void read_pasted_input();
  // Sets `result_` and returns true if `url` is the expected redirect.
  bool accept_url(const std::string& url);

  std::string state_;
  Descriptor listener_;
  std::deque<Connection> connections_;
  std::string pasted_;
  bool is_stdin_open_ = true;
  std::optional<absl::StatusOr<std::string>> result_;
};

}  // namespace chasqui::cli
