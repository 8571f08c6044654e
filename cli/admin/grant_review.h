// Shows an administrator what a user has issued, after that user was suspended, demoted or deleted.
#pragma once

#include <string>

#include "cli/commands/api_client.h"

namespace chasqui::cli {

// Prints only on stderr, because scripts read the result of the preceding action from stdout. That action has already
// succeeded, so a failure here is a warning. Prints nothing if the server is too old to record issuers.
void print_grant_review(const ApiClient& api, const std::string& user);

// The same for the user whom a resolved report is about.
void print_grant_review_for_report(const ApiClient& api, const std::string& report_id);

}  // namespace chasqui::cli
