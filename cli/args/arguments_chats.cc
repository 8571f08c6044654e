// The commands that organize chats. They affect only the user's own view, unlike `pin`, `delete` and `group mute`.
#include <CLI/App.hpp>

#include "cli/args/arguments.h"
#include "cli/args/message_arguments.h"
#include "cli/args/typed_time.h"
#include "cli/format/content_json.h"
#include "net/clock.h"

namespace chasqui::cli {
namespace {

CLI::App& add_chat_action(CLI::App& grammar, Options& options, ChatAction action, const char* name,
                          const char* description) {
  CLI::App& command = *add_command(grammar, options, Command::OrganizeChat, name, description);
  command.preparse_callback([&options, action](std::size_t) { options.chats.action = action; });
  command.add_option("WHO", options.who, who_words)->required();
  return command;
}

CLI::Option* add_silence_duration(CLI::App& command, std::uint32_t& for_s, const char* description) {
  const auto set_duration = [&for_s](const std::string& typed) {
    for_s = parse_seconds(typed).value_or(0);
    if (for_s != 0) return;
    throw CLI::ValidationError("--for",
                               "invalid duration '" + typed + "': use a value such as 30m, 8h or 7d (at most 366d)");
  };
  return command.add_option_function<std::string>("--for", set_duration, description)->type_name("TIME");
}

void add_mute_options(CLI::App& mute, ChatOptions& chats) {
  add_silence_duration(mute, chats.mute_for_s, "Duration, such as 8h or 7d (default: until you unmute)");
  mute.add_flag("--except-mentions", chats.allows_mentions, "Still notify you of mentions and replies to you");
}

void add_quiet_commands(CLI::App& grammar, Options& options) {
  QuietOptions& quiet = options.quiet;
  CLI::App& dnd = *add_command(grammar, options, Command::DoNotDisturb, "dnd",
                               "Show or change do-not-disturb for all your devices");
  const auto set_state = [&quiet](const std::string& typed) { quiet.words = {typed}; };
  dnd.add_option_function<std::string>("STATE", set_state, "Turn it on or off (default: show the settings)")
      ->check(CLI::IsMember({"on", "off"}));
  const auto set_end = [&quiet](const std::string& typed) {
    const std::optional<WallTime> end = parse_typed_time(typed, DayBound::Beginning, now().wall);
    if (!end || end->ms <= now().wall.ms)
      throw CLI::ValidationError("--until",
                                 "'" + typed + "' is not a future time: use a form such as '2031-01-06 09:00'");
    quiet.until_ms = end->ms;
  };
  CLI::Option* duration = add_silence_duration(dnd, quiet.for_s, "Turn it on for this long, such as 30m or 8h");
  dnd.add_option_function<std::string>("--until", set_end, "Turn it on until this local date and time")
      ->type_name("DATE")
      ->excludes(duration);

  CLI::App& hours = *add_command(grammar, options, Command::QuietHours, "quiet-hours",
                                 "Show or replace the weekly hours without notifications");
  hours.add_option("PERIOD", quiet.words, "Periods such as 22:00-07:00 or mon-fri/12:00-13:00, or off to remove all");
  hours.add_option("--time-zone", quiet.time_zone, "IANA time zone, such as America/Lima (default: this machine's)")
      ->type_name("ZONE");
}

void add_nickname_command(CLI::App& grammar, Options& options) {
  CLI::App& command = *add_command(grammar, options, Command::Nickname, "nickname",
                                   "List, set or remove your private names for people");
  CLI::Option* who = command.add_option("WHO", options.who, "Username, or #ID as in the list (default: list all)");
  CLI::Option* name = command.add_option("NAME", options.nickname.words, "New nickname, which only you see");
  command.add_flag("--remove", options.nickname.removes, "Remove the nickname")->needs(who)->excludes(name);
}

void add_search_date(CLI::App& command, const char* flag, DayBound bound, std::optional<std::int64_t>& time_ms,
                     const char* description) {
  const auto set_time = [flag, bound, &time_ms](const std::string& typed) {
    const std::optional<WallTime> time = parse_typed_time(typed, bound, now().wall);
    if (!time) throw CLI::ValidationError(flag, "'" + typed + "' is not a date: use a form such as 2031-01-06 or 7d");
    time_ms = time->ms;
  };
  command.add_option_function<std::string>(flag, set_time, description)->type_name("DATE");
}

void add_search_command(CLI::App& grammar, Options& options) {
  CLI::App& command = *add_command(grammar, options, Command::Search, "search", "Search the messages of your chats");
  SearchOptions& search = options.search;
  command.add_option("WORDS", options.words, "Words that a message must all contain, regardless of case and accents");
  command.add_option("--in", options.who, "Search only the chat with this username or group")->type_name("WHO");
  command.add_option("--from", search.from, "Find only messages from this username")->type_name("WHO");
  command.add_option("--has", search.has, "Find only photos and videos, other files, links, or mentions of you")
      ->check(CLI::IsMember({"photos", "media", "files", "links", "mentions"}));
  add_search_date(command, "--since", DayBound::Beginning, search.since_ms,
                  "Find only messages from this day or time on");
  add_search_date(command, "--until", DayBound::End, search.until_ms, "Find only messages up to this day or time");
  command.add_option("--limit", options.limit, "Print only this many of the newest results (default 50)")
      ->check(CLI::Range(std::uint64_t{1}, std::uint64_t{1'000'000'000}))
      ->type_name("N");
  command.add_flag("--all", options.lists_all, "Print all results")->excludes("--limit");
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
  add_quiet_commands(grammar, options);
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
  add_search_command(grammar, options);
  add_nickname_command(grammar, options);
}

}  // namespace chasqui::cli
