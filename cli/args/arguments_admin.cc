// The grammar of `chasqui admin`, built from the table in admin_actions.h.
#include "cli/args/arguments.h"

#include <CLI/Config.hpp>
#include <CLI/Formatter.hpp>
#include <string>

#include "absl/strings/str_cat.h"
#include "cli/args/admin_actions.h"
#include "cli/args/message_arguments.h"

namespace chasqui::cli {
namespace {

void add_admin_options(CLI::App& app, Options& options, bool can_confirm) {
  const auto use_socket = [&options](const std::string& directory) {
    options.data_directory = directory;
    options.admin.has_data_directory = true;
  };
  app.add_option_function<std::string>("--data-dir", use_socket,
                                       "Use the admin socket in this server data directory instead of your login")
      ->type_name("DIR");
  if (can_confirm) app.add_flag("-y,--yes", options.admin.is_confirmed, "Do not ask for confirmation");
}

void add_admin_parameter(CLI::App& app, AdminOptions& admin, const AdminParameter& parameter) {
  using Type = AdminParameter::Type;
  if (parameter.type == Type::Flag) {
    app.add_flag_callback(
        parameter.name, [&admin, &parameter] { admin.values[parameter.member] = {}; }, parameter.help);
    return;
  }
  const auto store = [&admin, &parameter](const CLI::results_t& values) {
    admin.values[parameter.member] = values;
    return true;
  };
  CLI::Option* option = app.add_option(parameter.name, CLI::callback_t(store), parameter.help);
  option->required(parameter.is_required);
  const bool is_time =
      parameter.type == Type::Duration || parameter.type == Type::Since || parameter.type == Type::Until;
  option->type_name(parameter.type == Type::Number ? "N" : is_time ? "TIME" : "TEXT");
  if (parameter.type == Type::List) option->take_all();
  if (parameter.type == Type::List && option->get_positional()) option->expected(1, -1)->allow_extra_args();
}

void add_admin_action(CLI::App& topic, Options& options, const AdminAction& action) {
  const bool is_topic = *action.name == '\0';
  CLI::App& app = is_topic ? topic : *topic.add_subcommand(action.name, action.summary);
  if (!is_topic) topic.require_subcommand(1);
  app.footer(absl::StrCat("Example:\n  chasqui admin ", topic.get_name(), is_topic ? "" : " ", action.name, " ",
                          action.example));
  app.callback([&options, &action] { options.admin.action = &action; });
  for (const AdminParameter& parameter : action.parameters) {
    if (parameter.name != nullptr) add_admin_parameter(app, options.admin, parameter);
  }
  if (action.is_paged()) add_paging_options(app, options);
  if (action.view == AdminView::AuditEntries)
    app.add_flag("--csv", options.admin.prints_csv, "Print CSV for a spreadsheet");
  add_admin_options(app, options, action.question != nullptr);
}

}  // namespace

void add_paging_options(CLI::App& command, Options& options) {
  command.add_option("--limit", options.limit, "Maximum number of results (default 50)")
      ->check(CLI::Range(std::uint64_t{1}, std::uint64_t{1'000'000'000}))
      ->type_name("N");
  command.add_flag("--all", options.lists_all, "Print all results")->excludes("--limit");
  command.add_option("--cursor", options.cursor, "Continue an earlier list from the cursor that it printed");
}

void add_admin_command(CLI::App& grammar, Options& options) {
  CLI::App* admin =
      add_command(grammar, options, Command::Admin, "admin",
                  "Manage users, groups, invitations, bots, reports and retention, and read the audit log");
  admin->require_subcommand(1);
  admin->footer(absl::StrCat(
      "These commands use your login, which must be an administrator's. With --data-dir, they use the admin socket\n"
      "of the server on this machine. Without a login, --home or --server, --data-dir defaults to ",
      options.data_directory,
      ".\nTo create the first administrator, run on the server: sudo chasqui admin user create ana --admin"));
  admin->callback([&options, &grammar] {
    options.command = Command::Admin;
    options.admin.has_home = grammar.count("--home") > 0;
  });
  add_admin_options(*admin, options, true);
  for (const AdminTopic& topic : admin_topics()) {
    CLI::App* app = admin->add_subcommand(topic.name, topic.summary);
    for (const AdminAction& action : topic.actions) add_admin_action(*app, options, action);
  }
}

}  // namespace chasqui::cli
