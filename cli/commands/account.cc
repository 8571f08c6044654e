#include "cli/commands/account.h"

#include <sodium.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <boost/json.hpp>
#include <chrono>
#include <thread>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "cli/commands/api_client.h"
#include "cli/format/outcome.h"
#include "cli/format/url_text.h"
#include "cli/home/names.h"
#include "cli/ipc/channel.h"
#include "core/base/digest.h"
#include "net/client/failover.h"
#include "net/client/http.h"
#include "net/clock.h"

namespace chasqui::cli {
namespace {

namespace json = boost::json;
constexpr std::size_t device_name_bytes_max = 64;

absl::StatusOr<Login> parse_login(const net::HttpReply& reply, const std::string& servers, std::string secret) {
  boost::system::error_code error;
  const json::value value = json::parse(reply.body, error);
  std::uint64_t user = 0;
  if (error || !value.is_object() || !absl::SimpleAtoi(string_at(value.get_object(), "user"), &user)) {
    return absl::InternalError("cannot parse the server's response: check that --server points to a Chasqui server");
  }
  const json::object& object = value.get_object();
  Login login{servers,
              {UserId(user), DeviceId(number_at(object, "device")), std::move(secret), string_at(object, "handle")},
              {}};
  if (!is_valid(login.credentials.user) || !login.credentials.device) {
    return absl::InternalError("the server's response does not contain a valid user and device");
  }
  return login;
}

absl::StatusOr<net::HttpReply> post(net::ServerList servers, const std::string& path, const json::object& asked,
                                    net::Repeat repeat, Duration timeout) {
  net::HttpCall call{.method = "POST", .target = path, .json = json::serialize(asked)};
  auto reply = net::Failover(std::move(servers), timeout).call(call, repeat);
  ::sodium_memzero(call.json.data(), call.json.size());
  return reply;
}

absl::Status done_or_why(const absl::StatusOr<net::HttpReply>& reply) {
  if (!reply.ok()) return reply.status();
  return reply->status == 200 ? absl::OkStatus() : problem_status(*reply);
}

}  // namespace

std::string device_name() {
  std::array<char, 256> host{};
  if (::gethostname(host.data(), host.size() - 1) != 0) return "chasqui";
  return absl::StrCat("chasqui on ", host.data()).substr(0, device_name_bytes_max);
}

absl::StatusOr<Login> call_account(const Home& home, const net::ServerList& servers, AccountCall call,
                                   json::object request, std::uint32_t ends_device, Duration timeout) {
  const std::string kind = call == AccountCall::Register ? "accounts"
                           : call == AccountCall::Login  ? "login"
                                                         : "sso/login";
  auto secret = pending_secret(home, servers.text(), string_at(request, "handle"), kind);
  if (!secret.ok()) return secret.status();
  const Digest hash = blake2b_256(*secret);
  request["device_name"] = device_name();
  request["secret_hash"] = to_hex(view(hash));
  if (ends_device != 0) request["ends_device"] = ends_device;
  // The secret identifies a repeated login or registration, but an authorization code works only once.
  const net::Repeat repeat = call == AccountCall::SingleSignOn ? net::Repeat::Never : net::Repeat::Safe;
  const MonoTime deadline = mono_now() + timeout;
  auto reply = post(servers, absl::StrCat("/v1/", kind), request, repeat, timeout);
  // Behind a load balancer, the next attempt reaches another node.
  for (std::int64_t pause_ms = 250; pause_ms <= 2'000 && reply.ok() && reply->status >= 502; pause_ms *= 2) {
    if (repeat == net::Repeat::Never || deadline < mono_now() + milliseconds(2 * pause_ms)) break;
    std::this_thread::sleep_for(std::chrono::milliseconds(pause_ms));
    reply = post(servers, absl::StrCat("/v1/", kind), request, repeat, deadline - mono_now());
  }
  if (!reply.ok()) return reply.status();
  if (reply->status != 200 && reply->status != 201) {
    absl::Status refused = problem_status(*reply);
    // A final refusal: the secret was not taken. (When it is unknown, it must stay for the retry.)
    if (exit_code(refused) == exit_refused && !absl::IsResourceExhausted(refused) &&
        !problem_reason(refused).starts_with("TOTP_")) {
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
                             const Password& changed, const std::string& totp, DeviceId keeps, Duration timeout) {
  json::object asked{{"handle", handle}, {"password", password.bytes()}, {"new_password", changed.bytes()}};
  if (!totp.empty()) asked["totp"] = totp;
  if (keeps) asked["keeps_device"] = keeps.value();
  // After a lost response, a repetition would report a wrong password.
  return done_or_why(post(std::move(servers), "/v1/password", asked, net::Repeat::Never, timeout));
}

absl::Status delete_account(net::ServerList servers, const std::string& handle, const Password& password,
                            const std::string& totp, bool is_trial, Duration timeout) {
  json::object asked{{"handle", handle}, {"password", password.bytes()}, {"is_trial", is_trial}};
  if (!totp.empty()) asked["totp"] = totp;
  const net::Repeat repeat = is_trial ? net::Repeat::Safe : net::Repeat::Never;
  return done_or_why(post(std::move(servers), "/v1/deletion", asked, repeat, timeout));
}

std::string ask_totp_code() {
  const absl::StatusOr<Password> code = ask_password("", "", false, "Authentication code or recovery code");
  return code.ok() ? without_spaces(code->bytes()) : std::string();
}

absl::Status with_totp(std::string& code, const std::function<absl::Status()>& attempt) {
  code = without_spaces(code);
  absl::Status status = attempt();
  if (problem_reason(status) != "TOTP_REQUIRED") return status;
  code = ask_totp_code();
  return code.empty() ? status : attempt();
}

bool is_device_limit(const absl::Status& status) {
  const std::string reason = problem_reason(status);  // older servers send none
  return reason.empty() ? absl::StrContains(status.message(), "name one to be logged out") : reason == "DEVICE_LIMIT";
}

}  // namespace chasqui::cli
