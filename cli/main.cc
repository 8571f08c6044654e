// chasqui: chat from the command line.
#include <fcntl.h>
#include <unistd.h>
#include <clocale>
#include <csignal>
#include <cstdio>
#include <cstring>
#include <exception>

#include "cli/admin/server_tool.h"
#include "cli/args/arguments.h"
#include "cli/args/completion.h"
#include "cli/commands/commands.h"
#include "cli/commands/completed_name.h"
#include "cli/format/outcome.h"

namespace {

// Messages are UTF-8: under a locale that is not, editing and widths would be wrong.
void choose_locale() {
  const char* locale = std::setlocale(LC_ALL, "");
  if (locale == nullptr || std::strcmp(locale, "C") == 0 || std::strcmp(locale, "POSIX") == 0) {
    std::setlocale(LC_CTYPE, "C.UTF-8");
  }
}

// A closed standard stream would share its number with the next file opened, such as the journal. Its placeholder is
// opened in the wrong direction, so using the stream still fails.
void reserve_standard_streams() {
  for (const int stream : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO}) {
    if (::fcntl(stream, F_GETFD) < 0) (void)::open("/dev/null", stream == STDIN_FILENO ? O_WRONLY : O_RDONLY);
  }
}

int run(int argc, const char* const* argv) {
  if (const std::optional<int> code = chasqui::cli::run_server_tool(argc, argv)) return *code;
  using chasqui::cli::Command;
  chasqui::cli::Options options;
  const auto grammar = chasqui::cli::make_grammar(options);
  int exit_code = 0;
  if (!chasqui::cli::parse_arguments(*grammar, options, argc, argv, exit_code)) return exit_code;
  if (const absl::Status status = chasqui::cli::confirm_completed_name(options); !status.ok())
    return chasqui::cli::finish_command(status);
  switch (options.command) {
    case Command::Register:
    case Command::Login: return chasqui::cli::run_account(options);
    case Command::Logout: return chasqui::cli::run_logout(options);
    case Command::Password: return chasqui::cli::run_password(options);
    case Command::Unregister: return chasqui::cli::run_unregister(options);
    case Command::Export: return chasqui::cli::run_export(options);
    case Command::Api: return chasqui::cli::run_api(options);
    case Command::Devices: return chasqui::cli::run_devices(options);
    case Command::Access: return chasqui::cli::run_access(options);
    case Command::Chat: return chasqui::cli::run_chat(options);
    case Command::Send:
    case Command::Reply:
    case Command::Edit:
    case Command::React:
    case Command::Pin:
    case Command::Unpin:
    case Command::Poll:
    case Command::Vote:
    case Command::Location:
    case Command::Contact:
    case Command::Timer:
    case Command::Forward: return chasqui::cli::run_send(options);
    case Command::Delete: return options.for_me ? chasqui::cli::run_hide(options) : chasqui::cli::run_send(options);
    case Command::Presence: return chasqui::cli::run_presence(options);
    case Command::Privacy: return chasqui::cli::run_privacy(options);
    case Command::DoNotDisturb:
    case Command::QuietHours: return chasqui::cli::run_quiet(options);
    case Command::Nickname: return chasqui::cli::run_nickname(options);
    case Command::Profile: return chasqui::cli::run_profile(options);
    case Command::Receipts: return chasqui::cli::run_receipts(options);
    case Command::Conversations: return chasqui::cli::run_conversations(options);
    case Command::Save: return chasqui::cli::run_save(options);
    case Command::Log: return chasqui::cli::run_log(options);
    case Command::Block:
    case Command::Unblock:
    case Command::Accept: return chasqui::cli::run_gate(options);
    case Command::Requests: return chasqui::cli::run_requests(options);
    case Command::History: return chasqui::cli::run_history(options);
    case Command::Group: return chasqui::cli::run_group(options);
    case Command::Cluster: return chasqui::cli::run_cluster(options);
    case Command::Admin: return chasqui::cli::run_admin(options);
    case Command::ResetPassword: return chasqui::cli::run_reset_password(options);
    case Command::Sso: return chasqui::cli::run_sso(options);
    case Command::Totp: return chasqui::cli::run_totp(options);
    case Command::Token: return chasqui::cli::run_token(options);
    case Command::Server: return chasqui::cli::run_server(options);
    case Command::Report: return chasqui::cli::run_report(options);
    case Command::Directory: return chasqui::cli::run_directory(options);
    case Command::Chats: return chasqui::cli::run_chats(options);
    case Command::OrganizeChat: return chasqui::cli::run_organize_chat(options);
    case Command::Search: return chasqui::cli::run_search(options);
    case Command::Starred: return chasqui::cli::run_starred(options);
    case Command::Doctor: return chasqui::cli::run_doctor(options);

    case Command::Inbox: return chasqui::cli::run_inbox(options);
    case Command::Completion:
      std::fputs(chasqui::cli::completion(*grammar, options.who).c_str(), stdout);
      return chasqui::cli::exit_code(std::fflush(stdout) == 0 ? absl::OkStatus()
                                                              : absl::DataLossError("stdout cannot be written"));
    case Command::None:
    case Command::Help: break;
  }
  return chasqui::cli::exit_usage;
}

}  // namespace

int main(int argc, char** argv) {
  reserve_standard_streams();
  choose_locale();
  std::signal(SIGPIPE, SIG_IGN);  // a reader that left is seen where we write (outcome.cc)
  try {
    return run(argc, argv);
  } catch (const std::exception& error) {  // of Boost or the standard library: want of memory or descriptors
    std::fprintf(stderr, "chasqui: INTERNAL: %s\n", error.what());
    return chasqui::cli::exit_refused;
  }
}
