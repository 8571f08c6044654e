#include "cli/admin/grant_review.h"

#include <algorithm>
#include <cstddef>
#include <cstdio>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "cli/format/grant_text.h"
#include "cli/format/json_members.h"
#include "cli/format/outcome.h"

namespace chasqui::cli {
namespace {

namespace json = boost::json;

constexpr int review_pages_max = 25;
constexpr std::size_t review_grants_max = 200;

struct GrantSample {
  std::vector<json::object> grants;
  bool is_complete = false;
};

// Reads pages until it has `wanted` grants. A page may be empty although more follow.
absl::StatusOr<GrantSample> sample_grants(const ApiClient& api, json::object query, std::size_t wanted) {
  GrantSample sample;
  query["limit"] = review_grants_max;
  for (int pages = 0; pages < review_pages_max && sample.grants.size() < wanted && !sample.is_complete; ++pages) {
    const absl::StatusOr<json::object> page = api.call("GET", "/v1/admin/grants", query);
    if (!page.ok()) return page.status();
    for (json::object& grant : objects_at(*page, "items")) sample.grants.push_back(std::move(grant));
    sample.is_complete = !advance_cursor(*page, query);
  }
  return sample;
}

void print_grant_group(const GrantSample& sample, bool has_ended, const std::string& heading) {
  const auto belongs = [has_ended](const json::object& grant) { return flag_at(grant, "has_ended") == has_ended; };
  if (std::ranges::none_of(sample.grants, belongs)) return;
  print_notice(heading);
  Table table(grant_header(), stderr);
  for (const json::object& grant : sample.grants) {
    if (belongs(grant)) table.add(grant_row(grant));
  }
  table.flush();
}

void warn_of_failed_review(const absl::Status& status, const std::string& command) {
  print_notice(absl::StrCat("chasqui: warning: the change is made, but the grants to review cannot be listed (",
                            status.message(), "). Run: ", command));
}

absl::StatusOr<std::string> reported_user(const ApiClient& api, const std::string& report_id) {
  json::object query{{"resolved", true}, {"limit", review_grants_max}};
  for (int pages = 0; pages < review_pages_max; ++pages) {
    const absl::StatusOr<json::object> page = api.call("GET", "/v1/admin/reports", query);
    if (!page.ok()) return page.status();
    for (const json::object& report : objects_at(*page, "items")) {
      const json::object* user = object_at(report, "user");
      if (user == nullptr || !absl::EqualsIgnoreCase(string_at(report, "id"), report_id)) continue;
      return user->contains("handle") ? string_at(*user, "handle") : "id:" + string_at(*user, "id");
    }
    if (!advance_cursor(*page, query)) break;
  }
  return absl::NotFoundError("the report is not among the most recent resolved ones");
}

}  // namespace

void print_grant_review(const ApiClient& api, const std::string& user) {
  const std::string list_issued = "chasqui admin grant list --all --issuer " + user;
  const absl::StatusOr<GrantSample> issued = sample_grants(api, {{"issuer", user}}, review_grants_max);
  // Even the username of a deleted account resolves, so NOT_FOUND means that the server lacks the route.
  if (absl::IsNotFound(issued.status()) || absl::IsUnimplemented(issued.status())) return;
  if (!issued.ok()) return warn_of_failed_review(issued.status(), list_issued);
  print_grant_group(
      *issued, true,
      "These grants from " + user + " have ended. To make one work again, run: chasqui admin grant keep ID");
  print_grant_group(*issued, false,
                    "These grants from " + user + " stay valid. To end one, run: chasqui admin grant revoke ID");
  if (!issued->is_complete) print_notice("There may be more. To see all, run: " + list_issued);
  if (issued->is_complete && issued->grants.empty())
    print_notice("No token, webhook, linked identity, reset link or sign-up invitation names " + user +
                 " as its issuer.");

  const std::string list_unknown = "chasqui admin grant list --all --unknown-issuer";
  const absl::StatusOr<GrantSample> unknown = sample_grants(api, {{"unknown_issuer", true}}, 1);
  if (!unknown.ok()) return warn_of_failed_review(unknown.status(), list_unknown);
  if (unknown->is_complete && unknown->grants.empty()) return;
  print_notice(absl::StrCat(unknown->grants.empty() ? "There may be" : "There are",
                            " older grants whose issuer is unknown. To review them, run: ", list_unknown));
}

void print_grant_review_for_report(const ApiClient& api, const std::string& report_id) {
  const absl::StatusOr<std::string> user = reported_user(api, report_id);
  if (!user.ok()) return warn_of_failed_review(user.status(), "chasqui admin grant list --all --issuer USER");
  print_grant_review(api, *user);
}

}  // namespace chasqui::cli
