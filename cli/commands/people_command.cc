// `chasqui directory` finds people, and `chasqui report` reports a person or a message to the administrators.
#include <cstdio>

#include "absl/strings/str_join.h"
#include "cli/args/typed_words.h"
#include "cli/commands/api_client.h"
#include "cli/commands/ask_once.h"
#include "cli/commands/commands.h"
#include "cli/format/json_members.h"
#include "cli/format/table.h"

namespace chasqui::cli {
namespace {

namespace json = boost::json;

absl::Status search_directory(const Options& options) {
  const absl::StatusOr<ApiClient> api = ApiClient::logged_in(options);
  if (!api.ok()) return api.status();
  json::object query;
  if (!options.words.empty()) query["q"] = tidy_name(absl::StrJoin(options.words, " "));
  Table table({"USERNAME", "TYPE", "NAME"});
  const absl::StatusOr<std::string> notice = api->list(options, "/v1/users", query, [&table](const json::object& user) {
    table.add({string_at(user, "handle"), flag_at(user, "is_bot") ? "bot" : "person", string_at(user, "name")});
  });
  table.flush();
  if (notice.ok()) print_notice(*notice);
  return notice.status();
}

absl::Status submit_report(const Options& options) {
  json::object request{{"reason", options.reason}};
  if (options.seq == 0) {
    request["user"] = options.who;
  } else {
    const absl::StatusOr<std::string> found = resolve_conversation(options);
    if (!found.ok()) return found.status();
    request["conversation"] = *found;
    request["seq"] = options.seq;
  }
  const absl::StatusOr<ApiClient> api = ApiClient::logged_in(options);
  if (!api.ok()) return api.status();
  const absl::StatusOr<json::object> created = api->call("POST", "/v1/reports", request);
  if (!created.ok()) return created.status();
  if (options.json) {
    print_json_line(*created);
  } else {
    std::printf("Your report was sent to the administrators%s.\n",
                options.seq == 0 ? "" : ", with a copy of the message");
  }
  return absl::OkStatus();
}

}  // namespace

int run_directory(const Options& options) {
  return finish_command(search_directory(options));
}

int run_report(const Options& options) {
  return finish_command(submit_report(options));
}

}  // namespace chasqui::cli
