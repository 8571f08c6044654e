// `chasqui admin user import`: checks a file of people, creates their accounts, and prints each row's outcome.
#pragma once

#include "absl/status/status.h"
#include "cli/args/options.h"
#include "cli/commands/api_client.h"

namespace chasqui::cli {

[[nodiscard]] absl::Status import_users(const ApiClient& admin, const Options& options);

}  // namespace chasqui::cli
