// register, login and logout.
#include <boost/json.hpp>
#include <cstdio>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "cli/commands/account.h"
#include "cli/commands/commands.h"
#include "cli/commands/device_link.h"
#include "cli/format/outcome.h"
#include "cli/home/names.h"
#include "cli/ipc/session.h"
#include "core/base/text.h"

namespace chasqui::cli {
namespace {

bool is_by_link(const Options& options) {
  return options.command == Command::Login && is_device_link(options.who);
}

// The journal is kept, so the new device sends the messages that are still queued.
bool may_log_in_again(const Options& options, const Login& login) {
  return login.is_unknown_device && options.command == Command::Login &&
         fold_handle(options.who) == login.credentials.handle;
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
  auto server = choose_server(options, previous.server, authority_of(*home, previous));
  if (!server.ok()) return server.status();
  const bool is_new = options.command == Command::Register;
  const std::string handle = options.who.starts_with('@') ? options.who.substr(1) : options.who;
  auto password = ask_password(options.password_file, handle, is_new);
  if (!password.ok()) return password.status();
  const AccountCall call = is_new ? AccountCall::Register : AccountCall::Login;
  auto login = call_account(*home, *server, call, handle, *password, options.ends_device, seconds(options.timeout_s));
  // Wrong passwords are rationed: a second one is tried only where an older program may have made the account of it.
  if (!is_new && password->had_mark() && absl::IsUnauthenticated(login.status())) {
    login = call_account(*home, *server, call, handle, password->with_mark(), options.ends_device,
                         seconds(options.timeout_s));
  }
  if (login.ok() && previous.is_unknown_device && login->credentials.user != previous.credentials.user) {
    if (absl::Status status = write_login(*home, previous); !status.ok()) return status;
    return absl::FailedPreconditionError(
        absl::StrCat("@", handle, " is now a different account than the one stored in ", home->folder(),
                     ": pass a different --home, or run `chasqui logout` first"));
  }
  return login;
}

// The device says goodbye to the server, and only then forgets itself.
absl::Status leave(Session& session, bool force) {
  Device& device = *session.device();
  bool ended = false;
  const auto try_it = [&] {
    if (!force && device.client().unsent() > 0) return;  // they leave first
    device.transport().call([](client::Client& client, Now now, client::Outputs& out) {
      client.log_out(now, out);
      return 0;
    });
  };
  device.subscribe([&](const client::Happening& happening) {
    if (std::holds_alternative<client::Ended>(happening)) {
      ended = absl::IsUnauthenticated(device.end());  // out, now or long ago
      session.finish(device.end());
    } else if (std::holds_alternative<client::Connected>(happening) ||
               std::holds_alternative<client::SendAccepted>(happening) ||
               std::holds_alternative<client::SendRefused>(happening)) {
      try_it();
    }
  });
  absl::Status status = session.run();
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
                   options.who.c_str());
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
  return exit_done;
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
