// The commands that organize chats. They affect only the user's own view, unlike `pin`, `delete` and `group mute`.
#include <CLI/App.hpp>

#include "cli/args/arguments.h"
#include "cli/args/message_arguments.h"
#include "cli/format/content_json.h"

namespace chasqui::cli {
namespace {

CLI::App& add_chat_action(CLI::App& grammar, Options& options, ChatAction action, const char* name,
                          const char* description) {
  CLI::App& command = *add_command(grammar, options, Command::OrganizeChat, name, description);
  command.preparse_callback([&options, action](std::size_t) { options.chats.action = action; });
  command.add_option("WHO", options.who, who_words)->required();
  return command;
}

void add_mute_options(CLI::App& mute, ChatOptions& chats) {
  const auto set_duration = [&chats](const std::string& typed) {
    chats.mute_for_s = parse_seconds(typed).value_or(0);
    if (chats.mute_for_s != 0) return;
    throw CLI::ValidationError("--for",
                               "invalid duration '" + typed + "': use a value such as 30m, 8h or 7d (at most 366d)");
  };
  mute.add_option_function<std::string>("--for", set_duration, "Duration, such as 8h or 7d (default: until you unmute)")
      ->type_name("TIME");
  mute.add_flag("--except-mentions", chats.allows_mentions, "Still notify you of messages that mention you");
}

}  // namespace

void add_organizing_commands(CLI::App& grammar, Options& options) {
  CLI::App* chats = add_command(grammar, options, Command::Chats, "chats", "List your chats, with pinned chats first");
  chats->add_flag("--unread", options.chats.only_unread, "List only chats that are unread or marked as unread");
  chats->add_flag("--groups", options.chats.only_groups, "List only groups");
  chats->add_flag("--archived", options.chats.lists_archived, "List the archived chats instead of the others");

  const auto add = [&](ChatAction action, const char* name, const char* description) -> CLI::App& {
    return add_chat_action(grammar, options, action, name, description);
  };
  add_mute_options(add(ChatAction::Mute, "mute", "Turn off a chat's notifications on all your devices"), options.chats);
  add(ChatAction::Unmute, "unmute", "Turn a chat's notifications back on");
  add(ChatAction::Archive, "archive", "Move a chat from your chat list to the archive");
  add(ChatAction::Unarchive, "unarchive", "Move an archived chat back to your chat list");
  add(ChatAction::Pin, "pin-chat", "Keep a chat at the top of your chat list");
  add(ChatAction::Unpin, "unpin-chat", "Unpin a chat");
  add(ChatAction::MarkUnread, "mark-unread", "Mark a chat as unread, without changing read receipts");
  add(ChatAction::MarkRead, "mark-read", "Mark a chat and all its messages as read");
  add(ChatAction::Clear, "clear-chat", "Delete all messages of a chat, only for yourself")
      .add_flag("-y,--yes", options.chats.is_confirmed, "Do not ask for confirmation");
  add(ChatAction::Delete, "delete-chat", "Clear a chat and remove it from your chat list until its next message")
      .add_flag("-y,--yes", options.chats.is_confirmed, "Do not ask for confirmation");
  add_seq(add(ChatAction::Star, "star", "Star a message; your stars are private"), options);
  add_seq(add(ChatAction::Unstar, "unstar", "Remove your star from a message"), options);
  add_command(grammar, options, Command::Starred, "starred", "Print your starred messages")
      ->add_option("WHO", options.who, "Username or group (default: all chats)");
}

}  // namespace chasqui::cli
