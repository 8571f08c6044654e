// The runtime's side of ExternalWork in a scenario: the identity provider, webhook endpoints and the push service. They
// never fail by chance, and they check what the core sends them. The end of a URL selects an endpoint's behaviour.
#pragma once

#include <string>

#include "sim/spec/state.h"

namespace chasqui::sim::spec {

// An authorization code is "USERNAME/NAME/GROUP". The subject is "CLAIM-USERNAME".
[[nodiscard]] api::ExternalResponse claims_of(const AccountPolicy& policy, const std::string& code,
                                              const std::string& verifier);
[[nodiscard]] std::string login_url(const std::string& state, const std::string& challenge, const std::string& origin);

// Adds the webhooks and pushes that an endpoint has accepted to `seen`.
[[nodiscard]] api::ExternalResponse serve_external(const State& state, const api::ExternalRequest& request,
                                                   Deliveries& seen);

}  // namespace chasqui::sim::spec
