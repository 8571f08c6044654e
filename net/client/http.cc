#include "net/client/http.h"

#include <cstddef>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "net/client/connect.h"
#include "net/client/direct_request.h"
#include "net/clock.h"
#include "net/curl/client.h"

namespace chasqui::net {
namespace {

absl::StatusOr<HttpReply> send_call(curl::Client& client, curl::Connection connection, const Endpoint& endpoint,
                                    const HttpCall& request, Duration timeout) {
  constexpr std::size_t reply_bytes_max = 64 * 1024 * 1024;  // A page of reports contains whole messages.
  constexpr unsigned upgrade_required = 426;
  const MonoTime deadline = mono_now() + timeout;

  curl::Request sent = direct_request(endpoint, request.target, {.total = timeout});
  sent.method = request.method;
  sent.headers = {"Content-Type: application/json", "Accept: application/json"};
  sent.connection = connection;
  if (connection == curl::Connection::Isolated) sent.headers.emplace_back("Connection: close");
  if (!request.token.empty()) sent.headers.push_back("Authorization: Bearer " + request.token);
  if (!request.json.empty() || request.method == "POST" || request.method == "PUT") {
    sent.body = std::string_view(request.json);
  }
  sent.response_bytes_max = reply_bytes_max;

  curl::Result result = client.send(sent);
  if (result.failure == curl::Failure::Timeout && result.was_sent) {
    return absl::DeadlineExceededError(
        absl::StrCat("no response from ", endpoint.url(), " within ", timeout.ns / 1'000'000, " ms"));
  }
  if (!result.is_complete()) return explain_failure(endpoint, result, deadline - mono_now());
  if (result.status == upgrade_required && result.header("upgrade").starts_with("TLS/")) return speaks_tls(endpoint);
  return HttpReply{result.status, std::move(result.body)};
}

}  // namespace

absl::StatusOr<HttpReply> http_call(const Endpoint& endpoint, const HttpCall& request, Duration timeout) {
  curl::Client client;
  return send_call(client, curl::Connection::Isolated, endpoint, request, timeout);
}

absl::StatusOr<HttpReply> KeptConnection::call(const HttpCall& request, Duration timeout) {
  return send_call(client_, curl::Connection::Dedicated, endpoint_, request, timeout);
}

}  // namespace chasqui::net
