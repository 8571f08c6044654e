#include "core/gateway/link_preview.h"

#include <tuple>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/gateway/profile_content.h"

namespace chasqui::gateway {

absl::Status check_link_preview(const client::Payload& payload) {
  if (!payload.has_link_preview()) return absl::OkStatus();
  const client::LinkPreview& preview = payload.link_preview();
  if (!payload.has_text() || payload.about().kind() == client::About::REACTION)
    return absl::InvalidArgumentError("only a text message can have a link preview: omit it");
  if (!absl::StartsWithIgnoreCase(preview.url(), "https://") && !absl::StartsWithIgnoreCase(preview.url(), "http://"))
    return absl::InvalidArgumentError("a link preview's URL must begin with https:// or http://");
  if (preview.title().empty()) return absl::InvalidArgumentError("a link preview must have a title");
  for (const auto& [name, size, size_max] :
       {std::tuple("URL", preview.url().size(), link_url_bytes_max),
        std::tuple("title", preview.title().size(), link_title_bytes_max),
        std::tuple("description", preview.description().size(), link_description_bytes_max),
        std::tuple("image", preview.image().size(), link_image_bytes_max)}) {
    if (size <= size_max) continue;
    return absl::InvalidArgumentError(absl::StrCat("the link preview's ", name, " has ", size,
                                                   " bytes, but the limit is ", size_max, ": make it smaller"));
  }
  if (preview.image().empty() || is_picture(preview.image())) return absl::OkStatus();
  return absl::InvalidArgumentError("a link preview's image must be JPEG, PNG or WebP: convert it");
}

}  // namespace chasqui::gateway
