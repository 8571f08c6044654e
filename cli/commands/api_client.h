// A blocking client for the HTTP API. Requests and responses are plain JSON, as described by /v1/openapi.json.
#pragma once

#include <boost/json.hpp>
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "cli/args/options.h"
#include "cli/home/credentials.h"
#include "net/client/http.h"
#include "net/client/server_list.h"

namespace chasqui::cli {

inline constexpr char do_not_disturb_path[] = "/v1/me/do-not-disturb";

class ApiClient {
 public:
  using Send = std::function<absl::StatusOr<net::HttpReply>(net::HttpCall)>;
  using Visit = std::function<void(const boost::json::object&)>;

  ApiClient(Send send, Duration timeout) : send_(std::move(send)), timeout_(timeout) {}
  // An empty `token` makes anonymous requests.
  [[nodiscard]] static ApiClient over_http(net::ServerList servers, std::string token, Duration timeout);
  // Uses the home's login. It does not lock the home, so it works beside a running chat.
  [[nodiscard]] static absl::StatusOr<ApiClient> logged_in(const Options& options);

  // A client of the same servers with another token. For the admin socket, these are the servers that `options` name.
  [[nodiscard]] absl::StatusOr<ApiClient> with_token(const Options& options, std::string token) const;
  // A copy for one thread's many calls, which must be safe to repeat. It stays with the first server that is ready.
  [[nodiscard]] ApiClient with_kept_connection() const;

  // Sends `members` in the query of a GET or DELETE, and otherwise as the body. A 204 returns an empty object.
  // Only a GET is repeated, if the server asks for that and the timeout allows it.
  // Returns UNIMPLEMENTED if the server is too old to have the API.
  [[nodiscard]] absl::StatusOr<boost::json::object> call(const std::string& method, const std::string& path,
                                                         const boost::json::object& members = {}) const;

  // Visits the items that --limit, --all and --cursor select, or prints them if --json is set.
  // Returns a notice for stderr if there were no items or if more remain, and otherwise an empty string.
  [[nodiscard]] absl::StatusOr<std::string> list(const Options& options, const std::string& path,
                                                 boost::json::object query, const Visit& visit) const;

 private:
  Send send_;
  Duration timeout_;
  std::optional<net::ServerList> servers_;  // set over HTTP, where a 404 may come from an older server
  std::string token_;
};

// Moves `query` to the page after `page`. Returns false if there is none, or if the cursor did not advance.
[[nodiscard]] bool advance_cursor(const boost::json::object& page, boost::json::object& query);

// Converts a problem+json response (RFC 9457). Any other body, such as a proxy's page, is judged by its HTTP status.
[[nodiscard]] absl::Status problem_status(const net::HttpReply& reply);
// The `reason` of such a problem, such as TOTP_REQUIRED; empty if it has none.
[[nodiscard]] std::string problem_reason(const absl::Status& status);

}  // namespace chasqui::cli
