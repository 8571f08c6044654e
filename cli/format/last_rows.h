// Wraps a text by itself, for callers that must know exactly how many rows of the terminal they fill.
#pragma once

#include <cstddef>
#include <deque>
#include <string>
#include <string_view>

namespace chasqui::cli {

// Returns the last rows of `text`, made printable and wrapped at `width` columns. An empty text has no rows.
[[nodiscard]] std::deque<std::string> last_rows(std::string_view text, std::size_t width, std::size_t rows_max);

}  // namespace chasqui::cli
