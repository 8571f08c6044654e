#include "cli/commands/message_printer.h"

#include <unistd.h>
#include <cstdio>

#include "cli/format/event_text.h"
#include "cli/format/json_members.h"
#include "cli/format/printable.h"

namespace chasqui::cli {

namespace json = boost::json;

MessagePrinter::MessagePrinter(const Options& options)
    : options_(options),
      style_(Style::choose(options.color, STDOUT_FILENO)),
      pictures_(TerminalPictures::choose(options.color)) {}

void MessagePrinter::print(const json::object& message) {
  if (options_.json) {
    std::printf("%s\n", json::serialize(message).c_str());
    return;
  }
  const auto time_ms = static_cast<std::int64_t>(number_at(message, "time_ms"));
  if (options_.numbers || options_.command == Command::Starred || options_.command == Command::Search)
    std::printf("%5llu  ", static_cast<unsigned long long>(number_at(message, "seq")));
  std::printf("%s  %s %s%s\n", style_.dim(date_time(time_ms)).c_str(),
              style_
                  .other(with_nickname(introduced(string_at(message, "from_name"), string_at(message, "from")),
                                       string_at(message, "from_nickname")) +
                         where(message) + ":")
                  .c_str(),
              shown_text(corrected(message)).c_str(), message.contains("edited_by") ? " (edited)" : "");
  std::fputs(pictures_.show(corrected(message)).bytes.c_str(), stdout);
}

// Names the conversation in lists that mix several: "ana in Football", or "ana to beto".
std::string MessagePrinter::where(const json::object& message) const {
  const std::string with = string_at(message, "with");
  if (options_.command == Command::History || with == string_at(message, "from")) return {};
  if (!with.empty()) return " to " + printable(with);
  const std::string title = string_at(message, "title");
  return title.empty() ? " in group " + string_at(message, "conversation") : " in " + printable(title, " ");
}

}  // namespace chasqui::cli
