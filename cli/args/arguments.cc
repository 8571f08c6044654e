#include "cli/args/arguments.h"

#include <CLI/Config.hpp>
#include <CLI/Formatter.hpp>
#include <CLI/Validators.hpp>
#include <algorithm>
#include <cstdio>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_join.h"
#include "cli/args/message_arguments.h"
#include "cli/args/typed_words.h"
#include "cli/device/home.h"
#include "cli/format/outcome.h"
#include "cli/format/printable.h"

namespace chasqui::cli {
namespace {

constexpr const char* who_words = "a handle, with or without @; or a group: its title or id, or the beginning of one";
constexpr const char* footer =
    "Exit codes: 0 done, 1 refused (code and message on stderr), 2 usage, 3 unreachable or out of time.\n"
    "Try: chasqui register ana; chasqui chat beto";

void add_common(CLI::App& grammar, Options& options) {
  grammar
      .add_option("--server", options.server,
                  "URL of the server: http://HOST:PORT or https://HOST:PORT; of a cluster: several, with commas")
      ->envname("CHASQUI_SERVER")
      ->type_name("URL");
  grammar.add_option("--home", options.home, "folder of this device: credentials, journal")
      ->envname("CHASQUI_HOME")
      ->type_name("DIR");
  grammar.add_option("--ca-file", options.ca_file, "PEM of the authority to trust for https, instead of the system's")
      ->envname("CHASQUI_CA_FILE")
      ->check(CLI::ExistingFile)
      ->type_name("FILE");
  grammar.add_flag("--json", options.json, "one JSON object a line");
  grammar.add_option("--color", options.color, "auto, always or never; auto heeds NO_COLOR")
      ->check(CLI::IsMember({"auto", "always", "never"}))
      ->type_name("WHEN");
  grammar.add_option("--timeout", options.timeout_s, "seconds without an answer, then exit code 3 (default 30)")
      ->check(CLI::Range(1U, 86'400U))
      ->type_name("SECONDS");
}

void add_account_commands(CLI::App& grammar, Options& options) {
  for (const Command command : {Command::Register, Command::Login}) {
    const bool is_new = command == Command::Register;
    CLI::App* sub = add_command(
        grammar, options, command, is_new ? "register" : "login",
        is_new ? "create an account and log this device in" : "log this device in to an account, or log another out");
    sub->add_option("HANDLE", options.who,
                    is_new ? "the account's name" : "the account's name, or the link that another device shows")
        ->required();
    sub->add_option("--password-file", options.password_file, "its first line is the password; - is stdin")
        ->type_name("FILE");
    if (is_new) continue;
    sub->add_option("--end", options.ends_device, "log out that device of the account, such as a lost one")
        ->type_name("NUMBER");
  }
  CLI::App* logout =
      add_command(grammar, options, Command::Logout, "logout", "end this device's login and forget its state");
  logout->add_flag("--force", options.force, "even if messages are not sent yet: they are forgotten");

  CLI::App* devices =
      add_command(grammar, options, Command::Devices, "devices", "where one is logged in; a lost device is logged out");
  CLI::Option* number = devices->add_option("NUMBER", options.device.number, "which one; without it this one");
  const auto set_name = [&options](const std::string& name) { options.device.name = name; };
  devices->add_option_function<std::string>("--name", set_name, "call it that")->type_name("TEXT");
  devices->add_flag("--end", options.device.ends, "log it out at once")->needs(number);
  devices->add_flag("--link", options.device.links, "show a link and a code that log one more device in")
      ->excludes(number)
      ->excludes("--name");

  CLI::App* password = add_command(grammar, options, Command::Password, "password", "change the account's password");
  password->add_option("--password-file", options.password_file, "its first line is the present one; - is stdin")
      ->type_name("FILE");
  password->add_option("--new-password-file", options.new_password_file, "likewise of the new one")->type_name("FILE");
  password->add_flag("--log-out-others", options.others_out, "and log all other devices out");

  add_command(grammar, options, Command::Export, "export", "all that the account holds, as one JSON object a line");
  CLI::App* unregister = add_command(grammar, options, Command::Unregister, "unregister",
                                     "leave all groups and delete the account, for good");
  unregister->add_option("--password-file", options.password_file, "its first line is the password; - is stdin")
      ->type_name("FILE");
}

void add_chat_commands(CLI::App& grammar, Options& options, std::vector<std::string>& words) {
  CLI::App* chat =
      add_command(grammar, options, Command::Chat, "chat", "talk with somebody; other commands of this home go on");
  chat->add_option("WHO", options.who, who_words)->required();

  CLI::App* send = add_command(grammar, options, Command::Send, "send", "send a message; exit 0 when it is accepted");
  send->add_option("WHO", options.who, who_words)->required();
  send->add_option("TEXT", words, "the message; - or nothing: one message a line from stdin");
  send->add_option("--file", options.files, "a file that goes with it, at most 10 times; TEXT is its caption then")
      ->allow_extra_args(false)
      ->check(CLI::ExistingFile)
      ->type_name("FILE");

  CLI::App* history = add_command(grammar, options, Command::History, "history", "what was said, oldest first");
  history->add_option("WHO", options.who, who_words)->required();
  history->add_option("--after", options.after_seq, "only what comes after this seq; without it the newest are printed")
      ->type_name("SEQ");
  history->add_option("--limit", options.limit, "at most so many (default 50)")
      ->check(CLI::Range(std::uint64_t{1}, std::uint64_t{1'000'000'000}))
      ->type_name("N");
  history->add_flag("--numbers", options.numbers, "with the number (seq) of each message");

  CLI::App* inbox = add_command(grammar, options, Command::Inbox, "inbox", "print what this home has not shown yet");
  inbox->add_flag("--follow", options.follow, "go on until interrupted");
  inbox->add_flag("--read", options.read, "what is printed counts as read, here and for its senders");
}

void add_cluster_command(CLI::App& grammar, Options& options) {
  CLI::App* cluster = add_command(grammar, options, Command::Cluster, "cluster",
                                  "for operators: who is in the cluster and how it stands; nodes come and go");
  cluster
      ->add_option("ACTION", options.who,
                   "status; invite, which gives a word for: join ADDRESS WORD, said at the new machine; drain N, whose "
                   "shards go to the others; remove N, once it has none; move SHARD FROM TO; replace N, whose disk is "
                   "lost, and which was started with an empty one; upgrade, where node.confirm_upgrades is set; rescue "
                   "the map, if most of the nodes that keep it are lost; verify, which checks all replicas and disks "
                   "now; confirm-clock, which resumes erasure after a clock jump; or "
                   "init-certs, which makes an authority, and a certificate for each node")
      ->required()
      ->check(CLI::IsMember({"status", "invite", "join", "drain", "remove", "move", "replace", "upgrade", "rescue",
                             "verify", "confirm-clock", "init-certs"}));
  cluster->add_option("OPERANDS", options.operands, "of that action");
  cluster
      ->add_option("--address", options.address, "join, and invite at a single server: where peers reach this machine")
      ->type_name("HOST:PORT");
  cluster->add_option("--zone", options.zone, "likewise: what may be lost together with it")->type_name("NAME");
  cluster->add_flag("--undo", options.is_undone, "drain: the node takes shards again");
  cluster
      ->add_option("--data-dir", options.data_directory, "of the server on this machine that is asked, or is to join")
      ->capture_default_str()
      ->type_name("DIR");
  cluster->add_flag("--dry-run", options.is_trial,
                    "drain, remove, move, replace, upgrade, rescue: only say what it would do");
  cluster->add_option("--cluster", options.cluster, "the cluster's name, as cluster.id says")->type_name("NAME");
  cluster->add_option("--node", options.nodes, "numbers of nodes; again for those that are added or renewed")
      ->delimiter(',')
      ->type_name("N");
  cluster->add_option("--out", options.out, "folder of the certificates and keys; made if it is not there")
      ->type_name("DIR");
}

}  // namespace

CLI::App* add_command(CLI::App& grammar, Options& options, Command command, const char* name, const char* description) {
  CLI::App* sub = grammar.add_subcommand(name, description);
  sub->fallthrough();  // --json and its like may stand behind the command, too
  sub->callback([&options, command] { options.command = command; });
  return sub;
}

std::unique_ptr<CLI::App> make_grammar(Options& options) {
  options.home = default_home();
  auto grammar = std::make_unique<CLI::App>("chasqui: chat from the command line", "chasqui");
  grammar->require_subcommand(1);
  grammar->set_version_flag("--version", std::string("chasqui ") + CHASQUI_VERSION);
  grammar->footer(footer);
  add_common(*grammar, options);
  add_account_commands(*grammar, options);

  const auto words = std::make_shared<std::vector<std::string>>();
  add_chat_commands(*grammar, options, *words);
  add_message_commands(*grammar, options);
  CLI::App* send = grammar->get_subcommand("send");
  send->callback([&options, words] {
    options.command = Command::Send;
    const bool is_dash = words->size() == 1 && words->front() == "-";
    const bool from_stdin = options.files.empty() && (words->empty() || is_dash);
    if (from_stdin) return;
    options.text = absl::StrJoin(*words, " ");
  });

  add_group_command(*grammar, options);
  add_cluster_command(*grammar, options);
  CLI::App* completion =
      add_command(*grammar, options, Command::Completion, "completion", "print completions for a shell");
  completion->add_option("SHELL", options.who, "bash, zsh or fish")
      ->required()
      ->check(CLI::IsMember({"bash", "zsh", "fish"}));
  CLI::App* help = add_command(*grammar, options, Command::Help, "help", "explain a command");
  help->add_option("COMMAND", options.who, "which");
  uncover_words(*grammar);
  return grammar;
}

bool parse_arguments(CLI::App& grammar, Options& options, int argc, const char* const* argv, int& exit_code) {
  exit_code = exit_usage;
  TypedWords typed = cover_words(grammar, argc, argv);
  if (!typed.mistake.empty()) {
    std::fprintf(stderr, "chasqui: %s\n", printable(typed.mistake).c_str());
    return false;
  }
  try {
    std::reverse(typed.words.begin(), typed.words.end());  // as CLI11 wants them
    grammar.parse(std::move(typed.words));
    if (options.command == Command::Group && !(is_utf8(options.group.text) && is_utf8(options.group.description))) {
      report(absl::InvalidArgumentError("the text is not UTF-8: nothing was done"));
      exit_code = exit_refused;
      return false;
    }
    if (options.command != Command::Help) return true;
    // Of a grammar that has parsed nothing: one that has explains the command it met, which is `help`.
    Options ignored;
    const auto untouched = make_grammar(ignored);
    const CLI::App* about = options.who.empty() ? untouched.get() : untouched->get_subcommand(options.who);
    std::fputs(about->help(options.who.empty() ? "" : "chasqui").c_str(), stdout);
    exit_code = exit_done;
  } catch (const CLI::OptionNotFound&) {
    std::fprintf(stderr, "chasqui: there is no command %s%s; `chasqui help` lists them\n",
                 printable(options.who).c_str(), near_words(options.who, command_names(grammar)).c_str());
  } catch (const CLI::ParseError& error) {
    std::ostringstream out;  // help, or the version
    std::ostringstream wrong;
    if (grammar.exit(error, out, wrong) == 0) exit_code = exit_done;
    std::fputs(out.str().c_str(), stdout);
    std::fputs(printable(uncovered(wrong.str())).c_str(), stderr);
  }
  return false;
}

}  // namespace chasqui::cli
