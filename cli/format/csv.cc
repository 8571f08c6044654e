#include "cli/format/csv.h"

#include <string_view>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "cli/format/printable.h"

namespace chasqui::cli {
namespace {

// A spreadsheet that expects another separator ignores the quotes, so a cell can also begin after a semicolon, a tab or
// a line break. Some strip leading blanks and quotes before they look for a formula.
std::string without_formulas(std::string_view cell) {
  std::string safe;
  std::size_t start = 0;  // of the possible cell in `safe`, while that cell is blank
  for (const char character : cell) {
    const auto is_among = [&](std::string_view set) { return set.find(character) != std::string_view::npos; };
    if (start != std::string::npos && is_among("=+-@\t\r")) safe.insert(start, "'");
    safe += character;
    if (!is_among(" \"")) start = is_among(";\t\r\n") ? safe.size() : std::string::npos;
  }
  return safe;
}

void append_csv_cell(std::string* line, const std::string& cell) {
  const std::string safe = printable(without_formulas(cell));
  if (safe.find_first_of("\",;\t\n") == std::string::npos) {
    *line += safe;
  } else {
    absl::StrAppend(line, "\"", absl::StrReplaceAll(safe, {{"\"", "\"\""}}), "\"");
  }
}

}  // namespace

std::string csv_line(const std::vector<std::string>& cells) {
  return absl::StrJoin(cells, ",", append_csv_cell) + "\r\n";
}

}  // namespace chasqui::cli
