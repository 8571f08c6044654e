// `chasqui nickname` lists, sets and removes the user's private names for other people.
#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "cli/args/typed_words.h"
#include "cli/commands/api_client.h"
#include "cli/commands/commands.h"
#include "cli/format/outcome.h"
#include "cli/format/printable.h"
#include "cli/format/table.h"
#include "cli/ipc/channel.h"
#include "cli/ipc/session.h"

namespace chasqui::cli {
namespace {

namespace json = boost::json;

absl::StatusOr<std::vector<json::object>> request_nicknames(const Options& options, const json::object& request) {
  const auto opened = Session::open(options, Session::Holding::Any);
  if (!opened.ok()) return opened.status();
  Session& session = **opened;
  std::vector<json::object> entries;
  session.channel().listen(
      [&](const json::object& reply) {
        if (flag_at(reply, "is_offline"))
          print_notice("The server has not responded, so these nicknames may be out of date.");
        const json::object* entry = object_at(reply, "nickname");
        if (entry == nullptr) return session.finish(error_of(reply));
        entries.push_back(*entry);
        session.progress();
      },
      [&](const absl::Status& why) { session.finish(why); });
  session.channel().request({{"id", 1}, {"nickname", request}});
  if (absl::Status status = session.run(); !status.ok()) return status;
  std::ranges::sort(entries, {}, [](const json::object& entry) { return string_at(entry, "user"); });
  return entries;
}

absl::Status show_or_change_nicknames(const Options& options) {
  json::object request{{"who", options.who}};
  if (options.nickname.removes || !options.nickname.words.empty()) {
    if (options.who.empty()) return usage_error("the username is empty: pass the person whose nickname to change");
    const std::string typed = absl::StrJoin(options.nickname.words, " ");
    if (!is_utf8(typed))
      return absl::InvalidArgumentError("the nickname is not UTF-8, so nothing was changed: convert it to UTF-8");
    request["nickname"] = composed(typed);
  }
  const absl::StatusOr<std::vector<json::object>> entries = request_nicknames(options, request);
  if (!entries.ok()) return entries.status();
  Table table({"USER", "NICKNAME"});
  for (const json::object& entry : *entries) {
    const std::string user = string_at(entry, "user");
    const std::string nickname = string_at(entry, "nickname");
    if (options.json) {
      print_json_line(entry);
    } else if (nickname.empty()) {
      print_notice(absl::StrCat("You ", request.contains("nickname") ? "now " : "", "have no nickname for ",
                                printable(user, " "), "."));
    } else {
      table.add({user, nickname});
    }
  }
  table.flush();
  if (entries->empty() && !options.json)
    print_notice("You have no nicknames. To add one, run: chasqui nickname WHO NAME");
  return absl::OkStatus();
}

}  // namespace

int run_nickname(const Options& options) {
  return finish_command(show_or_change_nicknames(options));
}

}  // namespace chasqui::cli
