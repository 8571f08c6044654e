// Converts the text of an untrusted web page to valid UTF-8, with ICU.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace chasqui::outbound {

// Returns ICU's name of the encoding that browsers use for `label`, or an empty string if the label is unknown.
[[nodiscard]] std::string charset_of_label(std::string_view label);
// Applies charset_of_label() to the charset parameter of a Content-Type.
[[nodiscard]] std::string charset_of_content_type(std::string_view content_type);

// Decodes a page and replaces malformed sequences. A byte order mark overrides `charset`. Without either, the page is
// read as UTF-8 if that is plausible, and otherwise as Windows-1252.
[[nodiscard]] std::string decode_page(std::string_view bytes, const std::string& charset);

// Collapses whitespace, removes control characters and direction overrides, and shortens the result with an ellipsis.
[[nodiscard]] std::string single_line(std::string_view utf8, std::size_t bytes_max);

}  // namespace chasqui::outbound
