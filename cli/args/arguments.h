// The command line's grammar (CLI11): it fills Options, prints help, and is what completion.h reads.
#pragma once

#include <CLI/App.hpp>
#include <memory>

#include "cli/args/options.h"

namespace chasqui::cli {

// `chasqui group` and its actions (arguments_group.cc).
void add_group_command(CLI::App& grammar, Options& options);

// Adds `chasqui cluster` and its actions (arguments_cluster.cc). Parsing stores the action's name in `options.who` and
// its positional arguments in `options.operands`.
void add_cluster_command(CLI::App& grammar, Options& options);

// Adds `chasqui admin` and its actions (arguments_admin.cc). Parsing fills `options.admin`.
void add_admin_command(CLI::App& grammar, Options& options);

// Adds `chats`, `mute`, `archive`, `star` and related commands (arguments_chats.cc). Parsing fills `options.chats`.
void add_organizing_commands(CLI::App& grammar, Options& options);

// Adds --limit, --all and --cursor to a command that prints a list.
void add_paging_options(CLI::App& command, Options& options);

// `options` must outlive the App.
[[nodiscard]] std::unique_ptr<CLI::App> make_grammar(Options& options);

// Parses; returns true if `options` is to be carried out, else `exit_code` is what the program ends with (help was
// printed, or what is wrong).
[[nodiscard]] bool parse_arguments(CLI::App& grammar, Options& options, int argc, const char* const* argv,
                                   int& exit_code);

}  // namespace chasqui::cli
