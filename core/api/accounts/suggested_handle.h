// Derives a handle from the claims of an identity provider. docs/operating/sso.md has the rules.
#pragma once

#include <string>

namespace chasqui::api {

// Returns 2 to 24 characters of a handle. The caller appends digits if the result is taken or too short.
[[nodiscard]] std::string suggested_handle(const std::string& username, const std::string& email);

}  // namespace chasqui::api
