// `chasqui admin` turns a row of args/admin_actions.h into a request, asks for confirmation, and prints the response.
#include <algorithm>
#include <cstdio>
#include <limits>
#include <string>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "cli/admin/admin_line.h"
#include "cli/admin/admin_output.h"
#include "cli/admin/audit_export.h"
#include "cli/admin/grant_review.h"
#include "cli/admin/return_choice.h"
#include "cli/admin/user_import.h"
#include "cli/args/admin_actions.h"
#include "cli/args/typed_time.h"
#include "cli/args/typed_words.h"
#include "cli/commands/api_client.h"
#include "cli/commands/commands.h"
#include "cli/format/content_json.h"
#include "cli/format/json_members.h"
#include "cli/format/outcome.h"
#include "cli/format/printable.h"
#include "cli/format/url_text.h"
#include "cli/terminal/prompts.h"
#include "core/base/percent_encoding.h"
#include "net/clock.h"

namespace chasqui::cli {
namespace {

namespace json = boost::json;

struct AdminRequest {
  std::string path;
  json::object members;
  std::map<std::string, std::string> placeholders;  // such as "{user}" and "ana"
};

absl::StatusOr<json::value> parameter_value(const AdminParameter& parameter, const std::vector<std::string>& values) {
  const std::string first = values.empty() ? "" : tidy_name(values.front());
  const auto invalid = [&](const char* expected) {
    return usage_error(absl::StrCat("invalid ", parameter.name, " \"", first, "\": pass ", expected));
  };
  switch (parameter.type) {
    case AdminParameter::Type::Flag: return json::value(true);
    case AdminParameter::Type::Number:
      if (std::uint32_t number = 0; absl::SimpleAtoi(first, &number)) return json::value(number);
      return invalid("a positive whole number");
    case AdminParameter::Type::Duration:
      if (const auto period_s = parse_seconds(first, std::numeric_limits<std::uint32_t>::max()))
        return json::value(*period_s);
      return invalid("a number of weeks, days, hours, minutes or seconds, such as 2w, 90d, 12h, 30m or 45s");
    case AdminParameter::Type::Since:
    case AdminParameter::Type::Until: {
      const DayBound bound = parameter.type == AdminParameter::Type::Since ? DayBound::Beginning : DayBound::End;
      if (const auto time = parse_typed_time(first, bound, now().wall))
        return json::value(std::max<std::int64_t>(time->ms, 0));
      return invalid("a date with the year first, such as 2027-03-01 or '2027-03-01 14:30', or an age, such as 7d");
    }
    case AdminParameter::Type::List: {
      // Operands are people, and "Maria Jose" must not become the users maria and jose.
      const absl::ByAnyChar separators(*parameter.name == '-' ? ", \n" : ",\n");
      json::array list;
      for (const std::string& value : values) {
        for (const absl::string_view element : absl::StrSplit(value, separators, absl::SkipWhitespace())) {
          list.emplace_back(tidy_name(std::string(element)));
        }
      }
      return json::value(std::move(list));
    }
    case AdminParameter::Type::Text: break;
  }
  if (first.empty() && parameter.is_required) return invalid("a value that is not empty");
  return json::value(first);
}

absl::StatusOr<AdminRequest> build_admin_request(const AdminOptions& admin) {
  AdminRequest request{admin.action->path, json::parse(admin.action->fixed_members).as_object(), {}};
  for (const AdminParameter& parameter : admin.action->parameters) {
    const auto given = admin.values.find(parameter.member);
    if (given == admin.values.end()) continue;
    const absl::StatusOr<json::value> value = parameter_value(parameter, given->second);
    if (!value.ok()) return value.status();
    const std::string placeholder = absl::StrCat("{", parameter.member, "}");
    request.placeholders[placeholder] = scalar_text(*value);
    const bool is_in_path =
        absl::StrReplaceAll({{placeholder, percent_encode(scalar_text(*value))}}, &request.path) > 0;
    if (!is_in_path) request.members[parameter.member] = *value;
  }
  return request;
}

absl::StatusOr<net::HttpReply> call_admin_socket(const Options& options, const net::HttpCall& call) {
  const std::string line = absl::StrCat("api ", call.method, " ", call.target, call.json.empty() ? "" : " ", call.json);
  absl::StatusOr<json::object> reply = ask_admin(options.data_directory, line);
  if (absl::IsUnavailable(reply.status()) && !options.admin.has_data_directory) {
    return absl::UnavailableError(
        absl::StrCat(reply.status().message(), "; or log in as an administrator with `chasqui login`"));
  }
  if (!reply.ok()) return reply.status();
  return net::HttpReply{static_cast<std::uint32_t>(number_at(*reply, "status")), json::serialize((*reply)["body"])};
}

// A command that names a home or a server never falls back to the local server, which may be a different one.
absl::StatusOr<ApiClient> open_admin_api(const Options& options) {
  const bool uses_login = options.admin.has_home || !options.server.empty() || has_stored_login(options.home);
  if (options.admin.has_data_directory || !uses_login) {
    return ApiClient([&options](const net::HttpCall& call) { return call_admin_socket(options, call); },
                     seconds(options.timeout_s));
  }
  if (options.admin.action->needs_socket) {
    return usage_error("this action needs the admin socket: run it on the server, and pass --data-dir DIR");
  }
  absl::StatusOr<ApiClient> client = ApiClient::logged_in(options);
  if (exit_code(client.status()) != exit_usage || has_stored_login(options.home)) return client;
  return usage_error(absl::StrCat(client.status().message(), "; or on a node, pass --data-dir DIR"));
}

// The server counts one page at a time.
absl::StatusOr<json::object> sum_retention_preview(const ApiClient& api, const json::object& arguments) {
  const std::uint64_t period_s = number_at(arguments, "period_s");
  json::object query{{"period_s", period_s}};
  json::object totals{{"period_s", period_s}, {"messages", 0}, {"files", 0}, {"file_bytes", 0}};
  for (bool has_more = period_s != 0; has_more;) {
    const absl::StatusOr<json::object> page = api.call("GET", "/v1/admin/retention/preview", query);
    if (!page.ok()) return page.status();
    for (const char* name : {"messages", "files", "file_bytes"})
      totals[name] = number_at(totals, name) + number_at(*page, name);
    has_more = advance_cursor(*page, query);
  }
  return totals;
}

absl::Status check_is_bot(const ApiClient& api, const std::string& user) {
  const absl::StatusOr<json::object> account = api.call("GET", "/v1/admin/users/" + percent_encode(user));
  if (!account.ok() || flag_at(*account, "is_bot")) return account.status();
  return absl::FailedPreconditionError(absl::StrCat(user, " is not a bot: use `chasqui admin user` for people"));
}

absl::Status confirm_admin_action(const ApiClient& api, const AdminOptions& admin, AdminRequest& request) {
  if (admin.action->question == nullptr) return absl::OkStatus();
  if (admin.action->view == AdminView::Retention) {
    if (number_at(request.members, "period_s") == 0) return absl::OkStatus();  // turning it off erases nothing
    const absl::StatusOr<json::object> totals = sum_retention_preview(api, request.members);
    if (!totals.ok()) return totals.status();
    print_notice(retention_preview_text(*totals));
    if (flag_at(request.members, "erase_on_clients")) {
      print_notice("The users' devices will erase their copies too.");
      request.members["confirm_erase_on_clients"] = true;  // the request is sent only after the confirmation below
    }
  }
  if (admin.is_confirmed) return absl::OkStatus();
  if (admin.action->chooses_return && is_interactive()) {
    const auto id = choose_return(api, request.placeholders.at("{user}"), string_at(request.members, "request"));
    if (id.ok() && !id->empty()) request.members["request"] = *id;
    return id.status();
  }
  return require_confirmation(absl::StrReplaceAll(admin.action->question, request.placeholders));
}

absl::Status print_admin_list(const ApiClient& api, const Options& options, const AdminRequest& request) {
  const AdminView view = options.admin.action->view;
  Table table = admin_table_for(view);
  const auto print = [&](const json::object& item) { print_admin_view(view, item, table); };
  const absl::StatusOr<std::string> notice = options.admin.prints_csv
                                                 ? print_audit_csv(api, options, request.path, request.members)
                                                 : api.list(options, request.path, request.members, print);
  table.flush();
  if (notice.ok()) print_notice(*notice);
  return notice.status();
}

// The invitation already exists, so a failure of this request is ignored.
void warn_of_closed_registration(const ApiClient& api) {
  const absl::StatusOr<json::object> settings = api.call("GET", "/v1/settings");
  if (!settings.ok() || string_at(*settings, "registration") != "closed") return;
  print_notice(
      "chasqui: warning: registration is closed, so this link does not work until accounts.registration is \"invite\"");
}

absl::Status run_admin_action(const Options& options) {
  const AdminAction& action = *options.admin.action;
  absl::StatusOr<AdminRequest> request = build_admin_request(options.admin);
  if (!request.ok()) return request.status();
  const absl::StatusOr<ApiClient> api = open_admin_api(options);
  if (!api.ok()) return api.status();
  if (action.view == AdminView::Import) return import_users(*api, options);
  if (action.is_paged()) return print_admin_list(*api, options, *request);
  if (action.needs_bot) {
    if (absl::Status status = check_is_bot(*api, request->placeholders.at("{user}")); !status.ok()) return status;
  }
  if (absl::Status status = confirm_admin_action(*api, options.admin, *request); !status.ok()) return status;

  const absl::StatusOr<json::object> response = action.view == AdminView::RetentionPreview
                                                    ? sum_retention_preview(*api, request->members)
                                                    : api->call(action.method, request->path, request->members);
  if (!response.ok()) return response.status();
  if (options.json) {
    print_json_line(*response);
  } else if (action.view == AdminView::Result) {
    std::puts(printable(absl::StrReplaceAll(action.result, request->placeholders), " ").c_str());
  } else {
    Table table;
    print_admin_view(action.view, *response, table);
    table.flush();
  }
  if (action.view == AdminView::Invitation) warn_of_closed_registration(*api);
  if (action.reviews_grants && request->placeholders.contains("{user}")) {
    print_grant_review(*api, request->placeholders.at("{user}"));
  } else if (action.reviews_grants) {
    print_grant_review_for_report(*api, request->placeholders.at("{id}"));
  }
  return absl::OkStatus();
}

}  // namespace

int run_admin(const Options& options) {
  return finish_command(run_admin_action(options));
}

}  // namespace chasqui::cli
