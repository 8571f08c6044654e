// Decodes the character references of HTML5, such as "&amp;" and "&#38;", in linear time.
// runtime/data/html_references/README.md describes the data.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace chasqui::outbound {

// In an attribute, a name without a semicolon is kept if it looks like a URL's parameter, as in "?a=1&copy=2".
enum class HtmlContext : std::uint8_t { Text, Attribute };

// Keeps unknown names. A number that is not a Unicode character becomes U+FFFD.
[[nodiscard]] std::string decode_html_references(std::string_view input, HtmlContext context);

}  // namespace chasqui::outbound
