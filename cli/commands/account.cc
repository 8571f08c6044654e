#include "cli/commands/account.h"

#include <sodium.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <boost/json.hpp>
#include <chrono>
#include <thread>

#include "absl/strings/cord.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "cli/format/outcome.h"
#include "cli/home/names.h"
#include "cli/ipc/channel.h"
#include "core/base/digest.h"
#include "net/client/http.h"
#include "net/clock.h"

namespace chasqui::cli {
namespace {

namespace json = boost::json;
constexpr std::size_t device_name_bytes_max = 64;

std::int64_t number_of(const json::object& object, const char* name) {
  const json::value* value = object.if_contains(name);
  boost::system::error_code inexact;
  return value != nullptr && value->is_number() ? value->to_number<std::int64_t>(inexact) : 0;
}

constexpr char reason_payload[] = "chasqui/reason";

// problem+json (RFC 9457) with our `code`; a reply that is none (a proxy's page) is judged by its HTTP status.
absl::Status refusal(const net::HttpReply& reply) {
  boost::system::error_code error;
  const json::value value = json::parse(reply.body, error);
  if (error || !value.is_object()) {
    const std::string message = absl::StrCat("the server responded with HTTP ", reply.status);
    return reply.status >= 500 ? absl::UnavailableError(message) : absl::UnknownError(message);
  }
  const json::object& problem = value.get_object();
  std::string message = string_at(problem, "detail");
  if (message.empty()) message = string_at(problem, "title");
  if (const std::int64_t wait_ms = number_of(problem, "retry_after_ms"); wait_ms > 0) {
    absl::StrAppend(&message, " (try again in ", (wait_ms + 999) / 1000, " s)");
  }
  const absl::StatusCode code = code_from_name(string_at(problem, "code"));
  absl::Status status(code == absl::StatusCode::kOk ? absl::StatusCode::kUnknown : code, message);
  if (problem.contains("reason"))
    status.SetPayload(reason_payload, absl::Cord(absl::string_view(string_at(problem, "reason"))));
  return status;
}

absl::StatusOr<Login> parse_login(const net::HttpReply& reply, const std::string& servers, std::string secret) {
  boost::system::error_code error;
  const json::value value = json::parse(reply.body, error);
  std::uint64_t user = 0;
  if (error || !value.is_object() || !absl::SimpleAtoi(string_at(value.get_object(), "user"), &user)) {
    return absl::InternalError("cannot parse the server's response: check that --server points to a Chasqui server");
  }
  const json::object& object = value.get_object();
  Login login{servers,
              {UserId(user), DeviceId(static_cast<std::uint64_t>(number_of(object, "device"))), std::move(secret),
               string_at(object, "handle")},
              {}};
  if (!is_valid(login.credentials.user) || !login.credentials.device) {
    return absl::InternalError("the server's response does not contain a valid user and device");
  }
  return login;
}

// Each in turn, until one has an answer that is more than "not now": the secret makes the call one that may be
// repeated.
absl::StatusOr<net::HttpReply> ask_any(net::ServerList& servers, const std::string& path, const std::string& body,
                                       Duration timeout) {
  absl::StatusOr<net::HttpReply> reply = absl::UnavailableError("no server is configured: pass --server URL");
  const Duration each = servers.size() == 1 ? timeout : std::min(timeout, seconds(10));
  for (std::size_t i = 0; i < servers.size(); i++) {
    if (i != 0) servers.next();
    auto next = net::http_post(servers.current(), path, body, each);
    const bool has_reply = next.ok() && next->status < 500;
    if (has_reply || next.ok() || !reply.ok()) reply = std::move(next);
    if (has_reply) break;
  }
  return reply;
}

absl::StatusOr<net::HttpReply> post(net::ServerList& servers, const std::string& path, const json::object& asked,
                                    Duration timeout) {
  std::string body = json::serialize(asked);
  auto reply = ask_any(servers, path, body, timeout);
  ::sodium_memzero(body.data(), body.size());
  return reply;
}

absl::Status done_or_why(const absl::StatusOr<net::HttpReply>& reply) {
  if (!reply.ok()) return reply.status();
  return reply->status == 200 ? absl::OkStatus() : refusal(*reply);
}

}  // namespace

std::string device_name() {
  std::array<char, 256> host{};
  if (::gethostname(host.data(), host.size() - 1) != 0) return "chasqui";
  return absl::StrCat("chasqui on ", host.data()).substr(0, device_name_bytes_max);
}

absl::StatusOr<Login> call_account(const Home& home, net::ServerList servers, AccountCall call,
                                   const std::string& handle, const Password& password, std::uint32_t ends_device,
                                   Duration timeout) {
  const std::string kind = call == AccountCall::Register ? "accounts" : "login";
  auto secret = pending_secret(home, servers.text(), handle, kind);
  if (!secret.ok()) return secret.status();
  const Digest hash = blake2b_256(*secret);
  json::object asked{{"handle", handle},
                     {"password", password.bytes()},
                     {"device_name", device_name()},
                     {"secret_hash", to_hex(view(hash))}};
  if (ends_device != 0) asked["ends_device"] = ends_device;
  const MonoTime deadline = mono_now() + timeout;
  auto reply = post(servers, absl::StrCat("/v1/", kind), asked, timeout);
  // Behind a load balancer, the next attempt reaches another node.
  for (std::int64_t pause_ms = 250; pause_ms <= 2'000 && reply.ok() && reply->status >= 502; pause_ms *= 2) {
    if (deadline < mono_now() + milliseconds(2 * pause_ms)) break;
    std::this_thread::sleep_for(std::chrono::milliseconds(pause_ms));
    reply = post(servers, absl::StrCat("/v1/", kind), asked, deadline - mono_now());
  }
  if (!reply.ok()) return reply.status();
  if (reply->status != 200 && reply->status != 201) {
    absl::Status refused = refusal(*reply);
    // A final refusal: the secret was not taken. (When it is unknown, it must stay for the retry.)
    if (exit_code(refused) == exit_refused && !absl::IsResourceExhausted(refused)) {
      forget_pending(home).IgnoreError();
    }
    return refused;
  }
  auto login = parse_login(*reply, servers.text(), *std::move(secret));
  if (!login.ok()) return login;
  if (absl::Status kept = keep_authority(home, servers.current().ca_file, *login); !kept.ok()) return kept;
  if (absl::Status kept = write_login(home, *login); !kept.ok()) return kept;
  if (absl::Status forgotten = forget_pending(home); !forgotten.ok()) return forgotten;
  Names(home).remember(login->credentials.user, login->credentials.handle);
  return login;
}

absl::Status change_password(net::ServerList servers, const std::string& handle, const Password& password,
                             const Password& changed, DeviceId keeps, Duration timeout) {
  json::object asked{{"handle", handle}, {"password", password.bytes()}, {"new_password", changed.bytes()}};
  if (keeps) asked["keeps_device"] = keeps.value();
  return done_or_why(post(servers, "/v1/password", asked, timeout));
}

absl::Status delete_account(net::ServerList servers, const std::string& handle, const Password& password, bool is_trial,
                            Duration timeout) {
  const json::object asked{{"handle", handle}, {"password", password.bytes()}, {"is_trial", is_trial}};
  return done_or_why(post(servers, "/v1/deletion", asked, timeout));
}

bool is_device_limit(const absl::Status& status) {
  const auto reason = status.GetPayload(reason_payload);  // older servers send none
  return reason ? *reason == "DEVICE_LIMIT" : absl::StrContains(status.message(), "name one to be logged out");
}

}  // namespace chasqui::cli
