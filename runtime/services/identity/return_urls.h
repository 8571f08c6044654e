// Validates oidc.return_urls. The server appends a query to them, and sends them in a Location header.
#pragma once

#include <string>
#include <vector>

#include "absl/status/status.h"

namespace chasqui::outbound {

[[nodiscard]] absl::Status check_return_urls(const std::vector<std::string>& urls);

}  // namespace chasqui::outbound
