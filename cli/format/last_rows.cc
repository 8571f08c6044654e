#include "cli/format/last_rows.h"

#include <algorithm>

#include "cli/format/printable.h"

namespace chasqui::cli {

std::deque<std::string> last_rows(std::string_view text, std::size_t width, std::size_t rows_max) {
  std::deque<std::string> rows;
  std::string safe = printable(text);
  if (safe.empty() || rows_max == 0) return rows;
  std::ranges::replace(safe, '\t', ' ');
  rows.emplace_back();
  std::size_t used = 0;
  for (std::string_view rest = safe; !rest.empty();) {
    std::size_t bytes = 1;
    while (bytes < rest.size() && (static_cast<unsigned char>(rest[bytes]) & 0xC0U) == 0x80U) ++bytes;
    const std::string_view character = rest.substr(0, bytes);
    rest.remove_prefix(bytes);
    const std::size_t needed = columns(character);
    if (character == "\n" || used + needed > width) {
      rows.emplace_back();
      used = 0;
      if (rows.size() > rows_max) rows.pop_front();
    }
    if (character != "\n") rows.back() += character;
    used += needed;
  }
  return rows;
}

}  // namespace chasqui::cli
