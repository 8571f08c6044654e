// Keeps a display name in step with the identity provider.
//
// The account's SignOn record has the hash of the last name that the provider sent. A login changes the display name
// only if the provider sends another, so a correction by the user or an administrator lasts until then.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "core/api/identity/identities.h"

namespace chasqui::api {

[[nodiscard]] std::string first_characters(std::string_view utf8, std::uint64_t count);
// A name from another system, cut to the limit, and with spaces for its tabs and line breaks.
[[nodiscard]] absl::StatusOr<std::string> fit_display_name(const std::string& sent);

// Returns the provider's name as a display name, or an empty string if it is not a valid one.
[[nodiscard]] std::string provider_name_in(const ExternalResponse& claims);

// Never fails the call. After an error, the next login tries again.
Task<> follow_provider_name(Call& call, SignOn sign_on, const ExternalResponse& claims);

}  // namespace chasqui::api
