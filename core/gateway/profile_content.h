// What a user may show of themselves: a name, and a small picture.
#pragma once

#include "absl/status/status.h"
#include "proto/client.pb.h"

namespace chasqui::gateway {

// Takes blanks around the name away. InvalidArgument: a name of over 64 code points, not UTF-8 or with control
// characters; a picture of over 32 KiB, or of a kind that not every client shows.
[[nodiscard]] absl::Status tidy_profile(client::SetProfile& profile);

// Checks a name by the rules above. `what` begins the error message, as in "a display name".
[[nodiscard]] absl::Status check_shown_name(const char* what, std::string_view name);

// Whether the bytes begin like a JPEG, PNG or WebP file. The server never decodes them.
[[nodiscard]] bool is_picture(std::string_view bytes);

}  // namespace chasqui::gateway
