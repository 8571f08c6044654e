#include "core/gateway/profile_content.h"

#include <string>
#include <string_view>

#include "absl/strings/str_cat.h"
#include "core/base/bounds.h"
#include "core/gateway/content.h"
#include "core/gateway/name_text.h"

namespace chasqui::gateway {
namespace {

using namespace std::string_view_literals;

absl::Status check_own_picture(std::string_view bytes) {
  if (bytes.size() > bounds::picture_bytes_max) {
    return absl::InvalidArgumentError(absl::StrCat("a profile picture can have at most ", bounds::picture_bytes_max,
                                                   " bytes, but this one has ", bytes.size(), ": make it smaller"));
  }
  if (bytes.empty() || is_picture(bytes)) return absl::OkStatus();
  return absl::InvalidArgumentError("a profile picture must be JPEG, PNG or WebP: convert it");
}

}  // namespace

absl::Status check_shown_name(const char* what, std::string_view name) {
  if (!is_utf8(name) || has_control(name) || breaks_line(name)) {
    return absl::InvalidArgumentError(absl::StrCat(what, " must be one line of UTF-8 without control characters"));
  }
  if (points_in(name) > bounds::name_points_max) {
    return absl::InvalidArgumentError(absl::StrCat(what, " can have at most ", bounds::name_points_max,
                                                   " characters, but this one has ", points_in(name), ": shorten it"));
  }
  return absl::OkStatus();
}

bool is_picture(std::string_view bytes) {
  const bool is_webp = bytes.starts_with("RIFF") && bytes.substr(0, 12).ends_with("WEBP") && bytes.size() > 12;
  return is_webp || bytes.starts_with("\xff\xd8\xff"sv) || bytes.starts_with("\x89PNG\r\n\x1a\n"sv);
}

absl::Status tidy_profile(client::SetProfile& profile) {
  if (profile.has_name()) profile.set_name(std::string(without_blanks_around(profile.name())));
  absl::Status status = check_shown_name("a display name", profile.name());
  status.Update(check_own_picture(profile.picture()));
  return status;
}

}  // namespace chasqui::gateway
