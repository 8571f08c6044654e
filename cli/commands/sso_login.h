// `chasqui login --sso`: the OpenID Connect code flow with PKCE. Only the browser and the server contact the provider.
#pragma once

#include "absl/status/statusor.h"
#include "cli/args/options.h"
#include "cli/home/credentials.h"
#include "net/client/server_list.h"

namespace chasqui::cli {

// Waits up to ten minutes for the user, and stores the login. The home must be locked.
[[nodiscard]] absl::StatusOr<Login> log_in_with_sso(const Options& options, const Home& home,
                                                    const net::ServerList& servers);

}  // namespace chasqui::cli
