// Reads CSV and TSV files as spreadsheets save them.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"

namespace chasqui::cli {

// The limits of a spreadsheet, which bound the cost of a file that none has saved.
inline constexpr std::size_t csv_lines_max = 1'100'000;
inline constexpr std::size_t csv_row_cells_max = 16'384;
inline constexpr std::size_t csv_cell_bytes_max = 128 << 10;

struct SheetText {
  std::string text;  // UTF-8 with LF line ends, except that damaged parts of a Unicode file stay invalid
  bool is_encoding_guessed = false;  // the file is not Unicode, and was read as Windows-1252
};

// `encoding` is a name that iconv knows. If it is empty, the encoding is detected.
[[nodiscard]] absl::StatusOr<SheetText> decode_sheet(std::string_view bytes, const std::string& encoding);

// The separator that a first line such as "sep=;" declares, or else all the usual ones.
[[nodiscard]] std::string possible_separators(std::string_view text);

struct CsvRow {
  std::size_t number = 0;  // from 1; as in a spreadsheet, a line break within a cell does not count
  std::vector<std::string> cells;
  bool has_stray_quote = false;  // the cells are then unreliable
  bool is_oversized = false;     // it exceeds a limit above, and its cells are incomplete
};

// Follows RFC 4180, but allows spaces around a quoted cell, and quotes within an unquoted one.
class CsvReader {
 public:
  CsvReader(std::string_view text, char separator) : rest_(text), separator_(separator) {}

  [[nodiscard]] std::optional<CsvRow> next();

 private:
  bool consume(char character);
  std::string_view read_until(char end, char other_end);
  void read_cell(CsvRow& row);

  std::string_view rest_;
  char separator_;
  std::size_t rows_ = 0;
};

}  // namespace chasqui::cli
