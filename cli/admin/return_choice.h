// Makes `chasqui admin user approve-return` approve exactly the request that the administrator has seen.
#pragma once

#include <boost/json/object.hpp>
#include <string>

#include "absl/status/statusor.h"
#include "cli/commands/api_client.h"

namespace chasqui::cli {

// Describes an api.ScimReturn on one line.
[[nodiscard]] std::string describe_return(const boost::json::object& waiting);

// Shows the requests that wait for the account of `user`, and asks on the terminal which one to approve. Returns its
// ID, which is empty if the server is too old to have one. If `wanted` is not empty, only that request is offered.
[[nodiscard]] absl::StatusOr<std::string> choose_return(const ApiClient& api, const std::string& user,
                                                        const std::string& wanted);

}  // namespace chasqui::cli
