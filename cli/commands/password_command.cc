// password, reset-password and unregister: the commands that set or require the account's password.
#include <cstdio>
#include <set>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "cli/args/typed_words.h"
#include "cli/commands/account.h"
#include "cli/commands/api_client.h"
#include "cli/commands/commands.h"
#include "cli/format/outcome.h"
#include "cli/format/printable.h"
#include "cli/format/url_text.h"
#include "cli/ipc/session.h"

namespace chasqui::cli {
namespace {

// Also while another program of this home runs.
absl::Status change(const Options& options) {
  const auto home = Home::open(options.home);
  if (!home.ok()) return home.status();
  const auto login = read_login(*home);
  if (!login.ok()) return login.status();
  auto server = choose_server(options, login->server, authority_of(*home, *login));
  if (!server.ok()) return server.status();
  const client::Credentials& me = login->credentials;
  const auto password = ask_password(options.password_file, me.handle, false, "Current password");
  if (!password.ok()) return password.status();
  const auto changed = ask_password(options.new_password_file, me.handle, true, "New password");
  if (!changed.ok()) return changed.status();
  std::string totp = options.totp;
  return with_totp(totp, [&] {
    return change_password(*server, me.handle, *password, *changed, totp, options.others_out ? me.device : DeviceId(),
                           seconds(options.timeout_s));
  });
}

absl::Status redeem_reset_link(const Options& options) {
  const absl::StatusOr<TokenLink> link = parse_token_link(tidy_name(options.link), "reset");
  if (!link.ok()) return link.status();
  // A user who forgot the password may still have a login, which knows the server and its CA.
  const auto home = Home::open(options.home);
  if (!home.ok()) return home.status();
  const Login login = read_login(*home).value_or(Login());
  Options chosen = options;
  if (chosen.server.empty()) chosen.server = link->server;
  const auto servers = choose_server(chosen, login.server, authority_of(*home, login));
  if (!servers.ok()) return servers.status();

  const auto password = ask_password(options.password_file, "", true, "New password");
  if (!password.ok()) return password.status();
  const ApiClient api = ApiClient::over_http(*servers, "", seconds(options.timeout_s));
  const auto user = api.call("POST", "/v1/password-reset", {{"token", link->token}, {"password", password->bytes()}});
  if (!user.ok()) return user.status();
  const std::string handle = printable(string_at(*user, "handle"), " ");
  if (options.json) {
    print_json_line(*user);
  } else {
    const char* ca_flag = options.ca_file.empty() ? "" : " --ca-file FILE";
    std::printf("The password is set. To log in, run: %schasqui --server %s%s login %s\n",
                handle == login.credentials.handle ? "chasqui logout; " : "", servers->text().c_str(), ca_flag,
                handle.c_str());
  }
  return absl::OkStatus();
}

// Else its groups would go on writing to somebody who is not there. A refusal: it is no member any more.
absl::Status leave_groups(Session& session) {
  Device& device = *session.device();
  std::set<std::pair<ConversationId, OutboxSeq>> unanswered;
  const auto answered = [&](const ConversationId& conversation, OutboxSeq outbox_seq) {
    session.progress();
    const bool was_last = unanswered.erase({conversation, outbox_seq}) == 1 && unanswered.empty();
    if (was_last) session.finish(absl::OkStatus());
  };
  const int subscription = device.subscribe([&](const client::Happening& happening) {
    if (const auto* accepted = std::get_if<client::SendAccepted>(&happening)) {
      answered(accepted->conversation, accepted->outbox_seq);
    } else if (const auto* refused = std::get_if<client::SendRefused>(&happening)) {
      if (unanswered.contains({refused->conversation, refused->outbox_seq})) device.mark_refusal_reported();
      answered(refused->conversation, refused->outbox_seq);
    } else if (std::holds_alternative<client::Ended>(happening)) {
      session.finish(device.end());
    }
  });
  device.when_synced([&] {
    client::Payload leave;
    leave.mutable_change()->mutable_leave();
    for (const ConversationId& conversation : device.client().conversations()) {
      if (!conversation.is_group() || device.client().is_invitation(conversation)) continue;
      const auto number = device.transport().call([&](client::Client& client, Now now, client::Outputs& out) {
        return client.send_payload(now, conversation, leave, out);
      });
      if (!number.ok()) return session.finish(number.status());
      unanswered.emplace(conversation, *number);
    }
    if (unanswered.empty()) session.finish(absl::OkStatus());
  });
  absl::Status status = session.run();
  device.unsubscribe(subscription);
  return status;
}

absl::Status unregister(const Options& options) {
  auto session = Session::open(options, Session::Holding::MustHold);
  if (!session.ok()) return session.status();
  const Home& home = (*session)->home();
  const auto login = read_login(home);
  if (!login.ok()) return login.status();
  auto server = choose_server(options, login->server, authority_of(home, *login));
  if (!server.ok()) return server.status();
  const std::string& handle = login->credentials.handle;
  if (options.password_file.empty()) {
    std::fprintf(stderr, "This permanently deletes @%s. The username can never be registered again.\n", handle.c_str());
  }
  const auto password = ask_password(options.password_file, handle, false);
  if (!password.ok()) return password.status();
  const Duration timeout = seconds(options.timeout_s);
  std::string totp = options.totp;
  const auto dry_run = [&] { return delete_account(*server, handle, *password, totp, true, timeout); };
  // With a wrong password nobody leaves anything.
  if (absl::Status right = with_totp(totp, dry_run); !right.ok()) return right;
  if (absl::Status left = leave_groups(**session); !left.ok()) return left;
  if (absl::Status gone = delete_account(*server, handle, *password, totp, false, timeout); !gone.ok()) return gone;
  return forget_login(home);  // the lock is held until the session goes
}

}  // namespace

int run_password(const Options& options) {
  const absl::Status status = change(options);
  report(status);
  if (status.ok() && !options.json) std::printf("the password is changed\n");
  return exit_code(status);
}

int run_reset_password(const Options& options) {
  return finish_command(redeem_reset_link(options));
}

int run_unregister(const Options& options) {
  const absl::Status status = unregister(options);
  report(status);
  if (status.ok() && !options.json) std::printf("the account is deleted\n");
  return exit_code(status);
}

}  // namespace chasqui::cli
