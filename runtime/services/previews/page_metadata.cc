#include "runtime/services/previews/page_metadata.h"

#include <algorithm>
#include <array>
#include <map>
#include <span>

#include "absl/strings/ascii.h"
#include "core/gateway/link_preview.h"
#include "runtime/outbound/url.h"
#include "runtime/services/previews/html_references.h"
#include "runtime/services/previews/html_tags.h"
#include "runtime/services/previews/page_text.h"

namespace chasqui::outbound {
namespace {

constexpr std::size_t kCharsetScanBytes = 16 * 1024;

// The names of <meta> tags, best first.
constexpr std::array kTitleTags{"og:title", "twitter:title"};
constexpr std::array kDescriptionTags{"og:description", "twitter:description", "description"};
constexpr std::array kImageTags{"og:image", "og:image:secure_url", "og:image:url", "twitter:image",
                                "twitter:image:src"};

// The first non-empty value of each tag.
struct PageTags {
  std::map<std::string, std::string> meta;
  std::string title;
  std::string base;
};

PageTags scan_page_tags(std::string_view page) {
  PageTags tags;
  int svg_depth = 0;  // The <title> of an icon does not describe the page.
  while (const std::optional<HtmlTag> tag = take_html_tag(page)) {
    if (tag->name == "svg" && !tag->closes_itself) svg_depth = std::max(0, svg_depth + (tag->is_end ? -1 : 1));
    if (tag->is_end) continue;
    if (tag->name == "title" && svg_depth == 0 && tags.title.empty())
      tags.title = decode_html_references(tag->content, HtmlContext::Text);
    if (tag->name == "base" && tags.base.empty()) tags.base = tag->attribute("href");
    const std::string content = tag->name == "meta" ? tag->attribute("content") : "";
    if (content.empty()) continue;
    for (const char* key : {"property", "name"})
      tags.meta.try_emplace(absl::AsciiStrToLower(tag->attribute(key)), content);
  }
  return tags;
}

std::string declared_charset(std::string_view bytes, std::string_view content_type) {
  std::string charset = charset_of_content_type(content_type);
  if (!charset.empty()) return charset;
  const std::string start = decode_page(bytes.substr(0, kCharsetScanBytes), "windows-1252");
  std::string_view rest = start;
  while (const std::optional<HtmlTag> tag = take_html_tag(rest)) {
    if (tag->name != "meta") continue;
    charset = absl::AsciiStrToLower(tag->attribute("http-equiv")) == "content-type"
                  ? charset_of_content_type(tag->attribute("content"))
                  : charset_of_label(tag->attribute("charset"));
    if (!charset.empty()) break;
  }
  return charset.starts_with("UTF-16") ? "UTF-8" : charset;  // A tag that is readable as ASCII is not in UTF-16.
}

// Returns the first non-empty result of `convert` for the named tags.
std::string best_meta(const PageTags& tags, std::span<const char* const> names, const auto& convert) {
  for (const char* name : names) {
    const auto found = tags.meta.find(name);
    if (found == tags.meta.end()) continue;
    if (std::string value = convert(found->second); !value.empty()) return value;
  }
  return "";
}

}  // namespace

PageMetadata read_page_metadata(std::string_view bytes, std::string_view content_type, const std::string& url) {
  const PageTags tags = scan_page_tags(decode_page(bytes, declared_charset(bytes, content_type)));
  const std::string base = resolve_link(tags.base, url).value_or(url);
  const auto as_title = [](std::string_view value) { return single_line(value, gateway::link_title_bytes_max); };
  const auto as_description = [](std::string_view value) {
    return single_line(value, gateway::link_description_bytes_max);
  };
  const auto as_url = [&base](std::string_view value) { return resolve_link(value, base).value_or(""); };
  PageMetadata page{best_meta(tags, kTitleTags, as_title), best_meta(tags, kDescriptionTags, as_description),
                    best_meta(tags, kImageTags, as_url)};
  if (page.title.empty()) page.title = as_title(tags.title);
  return page;
}

}  // namespace chasqui::outbound
