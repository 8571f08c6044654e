#include "runtime/services/previews/html_tags.h"

#include <algorithm>
#include <array>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "core/base/text.h"
#include "runtime/services/previews/html_references.h"

namespace chasqui::outbound {
namespace {

constexpr std::size_t kHtmlAttributesMax = 64;
constexpr std::string_view kHtmlSpace = " \t\n\f\r";
constexpr std::string_view kHtmlNameEnd = " \t\n\f\r/>";
constexpr std::array<std::string_view, 8> kHtmlTextElements{"iframe", "noembed",  "noframes", "script",
                                                            "style",  "textarea", "title",    "xmp"};

// Removes and returns the first `size` bytes, or all if there are fewer.
std::string_view take_html(std::string_view& page, std::size_t size) {
  const std::string_view taken = page.substr(0, size);
  page.remove_prefix(taken.size());
  return taken;
}

bool skip_html(std::string_view& page, std::string_view prefix) {
  if (!page.starts_with(prefix)) return false;
  page.remove_prefix(prefix.size());
  return true;
}

// `page` starts with "!--". Those dashes can also end the comment, as in "<!-->".
std::size_t html_comment_end(std::string_view page) {
  std::size_t at = page.find('>');
  while (at != std::string_view::npos && !page.substr(0, at).ends_with("--") &&
         !page.substr(3, at - 3).ends_with("--!"))
    at = page.find('>', at + 1);
  return at;
}

// `page` starts with the attribute's name, whose first character may be "=".
std::pair<std::string_view, std::string_view> take_html_attribute(std::string_view& page) {
  const std::string_view name = take_html(page, page.find_first_of(" \t\n\f\r/>=", 1));
  take_html(page, page.find_first_not_of(kHtmlSpace));
  if (!skip_html(page, "=")) return {name, ""};
  take_html(page, page.find_first_not_of(kHtmlSpace));
  if (!page.starts_with('"') && !page.starts_with('\''))
    return {name, take_html(page, page.find_first_of(" \t\n\f\r>"))};
  const std::string_view quote = take_html(page, 1);
  const std::string_view value = take_html(page, page.find(quote));
  skip_html(page, quote);
  return {name, value};
}

std::size_t find_html_end_tag(std::string_view page, const std::string& name) {
  for (std::size_t at = page.find("</"); at != std::string_view::npos; at = page.find("</", at + 2)) {
    const std::string_view candidate = page.substr(at + 2, name.size() + 1);
    if (candidate.find_first_of(kHtmlNameEnd) == name.size() && absl::StartsWithIgnoreCase(text(candidate), name))
      return at;
  }
  return std::string_view::npos;
}

// `page` starts with the tag's name.
std::optional<HtmlTag> take_named_html_tag(std::string_view& page, bool is_end) {
  HtmlTag tag;
  tag.name = absl::AsciiStrToLower(text(take_html(page, page.find_first_of(kHtmlNameEnd))));
  tag.is_end = is_end;
  for (;;) {
    tag.closes_itself = take_html(page, page.find_first_not_of(" \t\n\f\r/")).ends_with('/');
    if (page.empty()) return std::nullopt;
    if (skip_html(page, ">")) break;
    const auto attribute = take_html_attribute(page);
    if (tag.attributes.size() < kHtmlAttributesMax) tag.attributes.push_back(attribute);
  }
  if (!is_end && !tag.closes_itself && std::ranges::count(kHtmlTextElements, std::string_view(tag.name)) > 0)
    tag.content = take_html(page, find_html_end_tag(page, tag.name));
  return tag;
}

}  // namespace

std::string HtmlTag::attribute(std::string_view wanted) const {
  for (const auto& [key, value] : attributes) {
    if (absl::EqualsIgnoreCase(text(key), text(wanted))) return decode_html_references(value, HtmlContext::Attribute);
  }
  return "";
}

std::optional<HtmlTag> take_html_tag(std::string_view& page) {
  for (;;) {
    take_html(page, page.find('<'));
    if (!skip_html(page, "<")) return std::nullopt;
    const bool is_end = skip_html(page, "/");
    if (!page.empty() && absl::ascii_isalpha(static_cast<unsigned char>(page.front())))
      return take_named_html_tag(page, is_end);
    if (!is_end && page.starts_with("!--")) {
      take_html(page, html_comment_end(page));
    } else if (is_end || page.starts_with('!') || page.starts_with('?')) {
      take_html(page, page.find('>'));
    }
  }
}

}  // namespace chasqui::outbound
