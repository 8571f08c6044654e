// The grammar of what can be said beside plain text, and about earlier messages: reply, pin, poll, location, ...
#pragma once

#include <CLI/App.hpp>

#include "cli/args/options.h"

namespace chasqui::cli {

constexpr const char* who_words = "Username (@ is optional), or a group's title or ID, or a prefix of the title or ID";

// Adds the required operand SEQ.
void add_seq(CLI::App& sub, Options& options);

// Adds --yes to a destructive command that completes a group's name.
void add_prefix_confirmation(CLI::App& sub, Options& options);

// A command of the grammar, which falls back on the common options.
CLI::App* add_command(CLI::App& grammar, Options& options, Command command, const char* name, const char* description);

void add_message_commands(CLI::App& grammar, Options& options);

}  // namespace chasqui::cli
