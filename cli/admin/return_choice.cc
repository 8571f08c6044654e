#include "cli/admin/return_choice.h"

#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "cli/format/json_members.h"
#include "cli/format/outcome.h"
#include "cli/format/printable.h"
#include "cli/terminal/prompts.h"
#include "core/base/percent_encoding.h"

namespace chasqui::cli {

std::string describe_return(const boost::json::object& waiting) {
  return printable(absl::StrCat("\"", string_at(waiting, "name"), "\" (userName ", string_at(waiting, "user_name"),
                                ", externalId ", string_at(waiting, "external_id"), ")"),
                   " ");
}

absl::StatusOr<std::string> choose_return(const ApiClient& api, const std::string& user, const std::string& wanted) {
  const absl::StatusOr<boost::json::object> account = api.call("GET", "/v1/admin/users/" + percent_encode(user));
  if (!account.ok()) return account.status();
  std::vector<boost::json::object> requests;
  if (const boost::json::object* scim = object_at(*account, "scim")) {
    requests = objects_at(*scim, "earlier_waiting");
    if (const boost::json::object* latest = object_at(*scim, "waiting")) requests.push_back(*latest);
  }
  std::erase_if(requests, [&wanted](const boost::json::object& request) {
    return !wanted.empty() && !absl::EqualsIgnoreCase(string_at(request, "id"), wanted);
  });
  if (requests.empty()) {
    return absl::FailedPreconditionError(
        absl::StrCat("no such reactivation of this account is waiting: see `chasqui admin user show ", user, "`"));
  }
  if (requests.size() > 1) {
    print_notice("Several different requests are waiting, and you can approve one:");
    for (const boost::json::object& request : requests) print_notice("  " + describe_return(request));
  }
  absl::Status answer;
  for (const boost::json::object& request : requests) {
    answer = require_confirmation(
        absl::StrCat("Give the messages and roles of ", user, " to ", describe_return(request), "?"));
    if (answer.ok()) return string_at(request, "id");
  }
  return answer;
}

}  // namespace chasqui::cli
