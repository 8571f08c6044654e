// Reads the input as a line with a Content-Type, a line with the target of a redirect, and an HTML page.
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/str_split.h"
#include "core/base/check.h"
#include "core/gateway/content.h"
#include "core/gateway/link_preview.h"
#include "runtime/outbound/url.h"
#include "runtime/services/previews/page_metadata.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  namespace outbound = chasqui::outbound;
  std::vector<std::string> parts = absl::StrSplit(std::string(data, data + size), absl::MaxSplits('\n', 2));
  parts.resize(3);
  const std::string requested = "https://site.invalid/a/b?c";
  const std::string url = outbound::resolve_link(parts[1], requested).value_or(requested);
  const outbound::PageMetadata page = outbound::read_page_metadata(parts[2], parts[0], url);
  CHASQUI_ASSERT(page.title.size() <= chasqui::gateway::link_title_bytes_max &&
                     page.description.size() <= chasqui::gateway::link_description_bytes_max,
                 "a preview fits into a message");
  for (const std::string& line : {page.title, page.description}) {
    CHASQUI_ASSERT(chasqui::gateway::is_utf8(line), "the text is valid UTF-8");
    for (const char c : line)
      CHASQUI_ASSERT(static_cast<unsigned char>(c) >= ' ', "the text has no control characters");
  }
  CHASQUI_ASSERT(page.image_url.empty() || outbound::parse_url(page.image_url).ok(), "the image's URL is well-formed");
  return 0;
}
