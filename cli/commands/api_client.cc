#include "cli/commands/api_client.h"

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <memory>
#include <thread>

#include "absl/strings/cord.h"
#include "absl/strings/str_cat.h"
#include "cli/format/json_members.h"
#include "cli/format/outcome.h"
#include "cli/format/printable.h"
#include "cli/format/url_text.h"
#include "cli/ipc/session.h"
#include "core/base/percent_encoding.h"
#include "net/client/failover.h"
#include "net/clock.h"

namespace chasqui::cli {
namespace {

namespace json = boost::json;

constexpr char reason_payload[] = "chasqui/reason";
constexpr std::uint64_t api_page_items_max = 200;
constexpr std::uint64_t retry_after_ms_max = 86'400'000;

// Every server with the HTTP API answers this without a token.
net::HttpCall settings_probe() {
  return {.method = "GET", .target = "/v1/settings"};
}

std::optional<json::object> body_object(const net::HttpReply& reply) {
  boost::system::error_code error;
  json::value value = json::parse(reply.body, error);
  if (error || !value.is_object()) return std::nullopt;
  return std::move(value.get_object());
}

Duration advised_pause(const net::HttpReply& reply) {
  const std::uint64_t pause_ms = number_at(body_object(reply).value_or(json::object()), "retry_after_ms");
  return milliseconds(static_cast<std::int64_t>(std::min(pause_ms, retry_after_ms_max)));
}

std::string query_string(const json::object& members) {
  std::string query;
  for (const auto& member : members) {
    absl::StrAppend(&query, query.empty() ? "?" : "&", member.key_c_str(), "=",
                    percent_encode(scalar_text(member.value())));
  }
  return query;
}

// The server does not know which client it is talking to, so its messages cannot name a flag or a command.
const char* advice_for_reason(const std::string& reason) {
  if (reason == "TOTP_REQUIRED") return " (pass --totp CODE)";
  if (reason == "TOTP_SETUP_REQUIRED") return " (run `chasqui totp enable`)";
  if (reason == "INVITATION_REQUIRED") return " (pass --invitation LINK)";
  if (reason == "PASSWORD_LOGIN_DISABLED") return " (to log in, run `chasqui login --sso`)";
  if (reason == "LOGIN_EXPIRED") return " (run `chasqui login HANDLE` or `chasqui login --sso`)";
  return "";
}

// SCIM's errors (RFC 7644, 3.12) have no member "code".
absl::StatusCode code_of_scim_error(std::uint32_t http_status) {
  switch (http_status) {
    case 400: return absl::StatusCode::kInvalidArgument;
    case 401: return absl::StatusCode::kUnauthenticated;
    case 403: return absl::StatusCode::kPermissionDenied;
    case 409: return absl::StatusCode::kAlreadyExists;
    case 429: return absl::StatusCode::kResourceExhausted;
    default: return http_status >= 500 ? absl::StatusCode::kUnavailable : absl::StatusCode::kUnknown;
  }
}

}  // namespace

absl::Status problem_status(const net::HttpReply& reply) {
  const std::optional<json::object> problem = body_object(reply);
  if (!problem) {
    const std::string message = absl::StrCat("the server responded with HTTP ", reply.status);
    return reply.status >= 500 ? absl::UnavailableError(message) : absl::UnknownError(message);
  }
  std::string message = string_at(*problem, "detail");
  if (message.empty()) message = string_at(*problem, "title");
  if (const std::uint64_t wait_ms = number_at(*problem, "retry_after_ms"); wait_ms > 0) {
    absl::StrAppend(&message, " (try again in ", (wait_ms + 999) / 1000, " s)");
  }
  const std::string reason = string_at(*problem, "reason");
  if (reason == "TOTP_REQUIRED") message = "this account requires a code from its authenticator app";
  const absl::StatusCode code =
      problem->contains("schemas") ? code_of_scim_error(reply.status) : code_from_name(string_at(*problem, "code"));
  absl::Status status(code == absl::StatusCode::kOk ? absl::StatusCode::kUnknown : code,
                      message + advice_for_reason(reason));
  if (!reason.empty()) status.SetPayload(reason_payload, absl::Cord(absl::string_view(reason)));
  return status;
}

std::string problem_reason(const absl::Status& status) {
  const auto reason = status.GetPayload(reason_payload);
  return reason ? std::string(*reason) : std::string();
}

bool advance_cursor(const json::object& page, json::object& query) {
  const std::string cursor = string_at(page, "next_cursor");
  if (cursor.empty() || cursor == string_at(query, "cursor")) return false;
  query["cursor"] = cursor;
  return true;
}

ApiClient ApiClient::over_http(net::ServerList servers, std::string token, Duration timeout) {
  auto send = [failover = net::Failover(servers, timeout), bearer = token](net::HttpCall request) mutable {
    request.token = bearer;
    return failover.call(request, request.method == "GET" ? net::Repeat::Safe : net::Repeat::Never);
  };
  ApiClient api(std::move(send), timeout);
  api.servers_ = std::move(servers);
  api.token_ = std::move(token);
  return api;
}

absl::StatusOr<ApiClient> ApiClient::with_token(const Options& options, std::string token) const {
  if (servers_) return over_http(*servers_, std::move(token), timeout_);
  if (options.server.empty()) return usage_error("the admin socket does not accept tokens: also pass --server URL");
  auto servers = choose_server(options, "", "");
  if (!servers.ok()) return servers.status();
  return over_http(*std::move(servers), std::move(token), timeout_);
}

ApiClient ApiClient::with_kept_connection() const {
  ApiClient api = *this;
  if (!api.servers_) return api;
  // If no server works, the first call reports that.
  const absl::StatusOr<net::Endpoint> server = net::Failover(*api.servers_, timeout_).choose_for_one_attempt();
  const auto connection = std::make_shared<net::KeptConnection>(server.value_or(api.servers_->current()));
  api.send_ = [connection, bearer = token_, timeout = timeout_](net::HttpCall request) {
    request.token = bearer;
    return connection->call(request, timeout);
  };
  return api;
}

absl::StatusOr<ApiClient> ApiClient::logged_in(const Options& options) {
  const auto home = Home::open(options.home);
  if (!home.ok()) return home.status();
  const auto login = read_login(*home);
  if (!login.ok()) return login.status();
  auto servers = choose_server(options, login->server, authority_of(*home, *login));
  if (!servers.ok()) return servers.status();
  return over_http(*std::move(servers), bearer_token(login->credentials), seconds(options.timeout_s));
}

absl::StatusOr<json::object> ApiClient::call(const std::string& method, const std::string& path,
                                             const json::object& members) const {
  net::HttpCall request{.method = method, .target = path, .json = json::serialize(members)};
  if (!is_utf8(request.json)) return usage_error("an argument is not UTF-8, so nothing was sent: convert it to UTF-8");
  if (method == "GET" || method == "DELETE") {
    request.target += query_string(members);
    request.json.clear();
  }

  const MonoTime deadline = mono_now() + timeout_;
  absl::StatusOr<net::HttpReply> reply = send_(request);
  while (method == "GET" && reply.ok() && (reply->status == 429 || reply->status == 503)) {
    const Duration pause = std::max(advised_pause(*reply), milliseconds(250));
    if (deadline < mono_now() + pause) break;
    std::this_thread::sleep_for(std::chrono::nanoseconds(pause.ns));
    reply = send_(request);
  }
  if (!reply.ok()) return reply.status();

  if (reply->status == 404 && servers_) {
    const auto probed = send_(settings_probe());
    if (probed.ok() && probed->status == 404) {
      return absl::UnimplementedError("the server does not support this command: ask its operator to upgrade chasquid");
    }
  }
  if (reply->status / 100 != 2) return problem_status(*reply);
  if (reply->status == 204) return json::object();
  if (std::optional<json::object> response = body_object(*reply)) return *std::move(response);
  return absl::InternalError("cannot parse the server's response: check that --server points to a Chasqui server");
}

absl::StatusOr<std::string> ApiClient::list(const Options& options, const std::string& path, json::object query,
                                            const Visit& visit) const {
  if (!options.cursor.empty()) query["cursor"] = without_spaces(options.cursor);
  for (std::uint64_t count = 0; options.lists_all || count < options.limit;) {
    query["limit"] = options.lists_all ? api_page_items_max : std::min(api_page_items_max, options.limit - count);
    const absl::StatusOr<json::object> page = call("GET", path, query);
    if (!page.ok()) return page.status();
    for (const json::object& item : objects_at(*page, "items")) {
      options.json ? print_json_line(item) : visit(item);
      ++count;
    }
    if (absl::Status written = flush_stdout(); !written.ok()) return written;
    if (!advance_cursor(*page, query)) return count == 0 && !options.json ? "No results." : "";
  }
  return "For more results, pass --all or --cursor " + string_at(query, "cursor");
}

}  // namespace chasqui::cli
