// register, login, logout and token.
#include <boost/json.hpp>
#include <cstdio>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "cli/args/typed_words.h"
#include "cli/commands/account.h"
#include "cli/commands/api_client.h"
#include "cli/commands/commands.h"
#include "cli/commands/device_link.h"
#include "cli/commands/identity_command.h"
#include "cli/commands/sso_login.h"
#include "cli/format/outcome.h"
#include "cli/format/printable.h"
#include "cli/format/url_text.h"
#include "cli/home/names.h"
#include "cli/ipc/session.h"
#include "core/base/text.h"

namespace chasqui::cli {
namespace {

bool is_by_link(const Options& options) {
  return options.command == Command::Login && is_device_link(options.who);
}

// Asks only the server of `login`, because --server may name one that must not see the token.
absl::StatusOr<boost::json::object> fetch_own_account(Options options, const Login& login) {
  options.server = login.server;
  options.timeout_s = std::min(options.timeout_s, 10U);
  const absl::StatusOr<ApiClient> api = ApiClient::logged_in(options);
  return api.ok() ? api->call("GET", "/v1/me") : api.status();
}

// The journal is kept, so the new device sends the messages that are still queued.
bool may_log_in_again(const Options& options, const Login& login) {
  if (options.command != Command::Login) return false;
  if (!options.uses_sso && fold_handle(options.who) != login.credentials.handle) return false;
  return login.is_unknown_device || problem_reason(fetch_own_account(options, login).status()) == "LOGIN_EXPIRED";
}

// The login has already succeeded, so a failure, such as an older server's 404, is ignored.
void print_account_warnings(const Options& options, const Login& login) {
  const absl::StatusOr<boost::json::object> me = fetch_own_account(options, login);
  if (!me.ok()) return;
  if (flag_at(*me, "must_set_up_totp"))
    print_notice("This server requires two-factor authentication for your account. Next, run: chasqui totp enable");
  if (options.command != Command::Login) return;
  warn_of_linked_identity(*me);
  if (!me->contains("password_reset_ms")) return;
  const std::string issuer = string_at(*me, "password_reset_by");
  print_notice(absl::StrCat(
      "chasqui: warning: your password was reset on ",
      date_time(static_cast<std::int64_t>(number_at(*me, "password_reset_ms"))), " with a link from ",
      issuer.empty() ? "the server's operator" : "@" + issuer,
      ". If you did not do this, someone else had access to your account: run `chasqui password --log-out-others`"));
}

absl::StatusOr<Login> enter_with_password(const Options& options, const Home& home, const net::ServerList& servers,
                                          const std::string& invitation) {
  const bool is_new = options.command == Command::Register;
  const std::string handle = options.who.starts_with('@') ? options.who.substr(1) : options.who;
  const auto password = ask_password(options.password_file, handle, is_new);
  if (!password.ok()) return password.status();
  std::string totp = options.totp;
  absl::StatusOr<Login> login;
  const auto try_password = [&](const Password& candidate) {
    return with_totp(totp, [&] {
      boost::json::object request{{"handle", handle}, {"password", candidate.bytes()}};
      if (!invitation.empty()) request["invitation"] = invitation;
      if (!totp.empty()) request["totp"] = totp;
      login = call_account(home, servers, is_new ? AccountCall::Register : AccountCall::Login, std::move(request),
                           options.ends_device, seconds(options.timeout_s));
      return login.status();
    });
  };
  const absl::Status first = try_password(*password);
  const bool is_wrong_password = absl::IsUnauthenticated(first) && !problem_reason(first).starts_with("TOTP_");
  // Wrong passwords are rationed: a second one is tried only where an older program may have made the account of it.
  if (!is_new && password->had_mark() && is_wrong_password) try_password(password->with_mark()).IgnoreError();
  return login;
}

absl::StatusOr<Login> enter(const Options& options) {
  auto home = open_locked_home(options);
  if (!home.ok()) return home.status();
  Login previous;
  if (const auto login = read_login(*home); login.ok() && may_log_in_again(options, *login)) {
    previous = *login;
  } else if (login.ok()) {
    return usage_error(absl::StrCat("this device is already logged in as @", login->credentials.handle, " at ",
                                    login->server, ": run `chasqui logout` first, or pass a different --home"));
  } else if (absl::IsDataLoss(login.status())) {
    return login.status();
  }
  if (is_by_link(options)) {
    if (options.ends_device != 0)
      return usage_error("--revoke cannot be used with a login link: log in with your username and password");
    return keep_device_link(options, *home);
  }
  const absl::StatusOr<TokenLink> invitation =
      options.link.empty() ? TokenLink() : parse_token_link(tidy_name(options.link), "invite");
  if (!invitation.ok()) return invitation.status();
  const bool had_login = !previous.credentials.secret.empty();
  auto server = choose_server(options, had_login ? previous.server : invitation->server, authority_of(*home, previous));
  if (!server.ok()) return server.status();
  auto login = options.uses_sso ? log_in_with_sso(options, *home, *server)
                                : enter_with_password(options, *home, *server, invitation->token);
  if (login.ok() && had_login && login->credentials.user != previous.credentials.user) {
    if (absl::Status status = write_login(*home, previous); !status.ok()) return status;
    return absl::FailedPreconditionError(
        absl::StrCat("@", login->credentials.handle, " is now a different account than the one stored in ",
                     home->folder(), ": pass a different --home, or run `chasqui logout` first"));
  }
  return login;
}

// The device says goodbye to the server, and only then forgets itself.
absl::Status leave(Session& session, bool force) {
  Device& device = *session.device();
  bool ended = false;
  bool needs_totp = false;
  const auto try_it = [&] {
    if (!force && device.client().unsent() > 0) return;  // they leave first
    device.transport().call([](client::Client& client, Now now, client::Outputs& out) {
      client.log_out(now, out);
      return 0;
    });
  };
  device.subscribe([&](const client::Happening& happening) {
    if (const auto* end = std::get_if<client::Ended>(&happening)) {
      needs_totp = end->refusal == client::ErrorDetails::TOTP_SETUP_REQUIRED;
      ended = absl::IsUnauthenticated(device.end());  // out, now or long ago
      session.finish(device.end());
    } else if (std::holds_alternative<client::Connected>(happening) ||
               std::holds_alternative<client::SendAccepted>(happening) ||
               std::holds_alternative<client::SendRefused>(happening)) {
      try_it();
    }
  });
  absl::Status status = session.run();
  if (needs_totp && !force) {
    return absl::PermissionDeniedError(
        "this server requires two-factor authentication, even to log out: run `chasqui totp enable` first, or pass "
        "--force to delete only this device's local data");
  }
  if (needs_totp) {
    print_notice(
        absl::StrCat("chasqui: warning: the server still lists this device. To remove it, run this on another "
                     "device: chasqui devices ",
                     device.me().device.value(), " --revoke"));
    return absl::OkStatus();
  }
  if (ended && (device.is_revoked() || force || device.client().unsent() == 0)) return absl::OkStatus();
  if (device.client().unsent() > 0 && !force) {
    return absl::Status(status.code(), absl::StrCat(device.client().unsent(),
                                                    " messages are not sent yet, so this device stays logged in; ",
                                                    status.message(), "; pass --force to discard them and log out"));
  }
  return status;
}

}  // namespace

int run_account(const Options& options) {
  auto login = enter(options);
  if (login.ok() && is_by_link(options)) login = use_device_link(options);
  if (!login.ok()) {
    report(login.status());
    if (is_device_limit(login.status()))
      std::fprintf(stderr, "To log out one of these devices, run: chasqui login %s --revoke NUMBER\n",
                   options.uses_sso ? "--sso" : options.who.c_str());
    return exit_code(login.status());
  }
  const client::Credentials& me = login->credentials;
  if (options.json) {
    const boost::json::object object{{"user", absl::StrCat(me.user.value())},
                                     {"device", me.device.value()},
                                     {"handle", me.handle},
                                     {"server", login->server}};
    std::printf("%s\n", boost::json::serialize(object).c_str());
  } else {
    std::printf("@%s is %s at %s\n", me.handle.c_str(),
                options.command == Command::Register ? "registered and logged in" : "logged in", login->server.c_str());
  }
  print_account_warnings(options, *login);
  return exit_done;
}

int run_token(const Options& options) {
  const auto home = Home::open(options.home);
  const absl::StatusOr<Login> login = home.ok() ? read_login(*home) : home.status();
  if (login.ok() && options.json) {
    print_json_line({{"token", bearer_token(login->credentials)}, {"server", login->server}});
  } else if (login.ok()) {
    std::puts(bearer_token(login->credentials).c_str());
  }
  return finish_command(login.status());
}

int run_logout(const Options& options) {
  absl::Status status;
  {
    auto session = Session::open(options, Session::Holding::MustHold);
    status = session.status();
    if (status.ok()) status = leave(**session, options.force);
    if (status.ok()) {
      // The lock is held until the session goes.
      const Home& home = (*session)->home();
      status = forget_login(home);
    }
  }
  report(status);
  if (status.ok() && !options.json) std::printf("logged out\n");
  return exit_code(status);
}

}  // namespace chasqui::cli
