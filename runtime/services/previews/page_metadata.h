// Extracts a link preview from an untrusted HTML page. Open Graph tags take precedence over Twitter's, and those over
// <title> and the description tag. It loads nothing, and takes linear time.
#pragma once

#include <string>
#include <string_view>

namespace chasqui::outbound {

// Each member is one line of valid UTF-8 within the limits of client.LinkPreview, and is empty if the page lacks it.
struct PageMetadata {
  std::string title;
  std::string description;
  std::string image_url;  // Absolute, and accepted by parse_url().
};

// `bytes` may be truncated. `content_type` is the response's header, and `url` the page's address after redirects.
[[nodiscard]] PageMetadata read_page_metadata(std::string_view bytes, std::string_view content_type,
                                              const std::string& url);

}  // namespace chasqui::outbound
