#include "cli/format/csv_reader.h"

#include <iconv.h>

#include <algorithm>
#include <cstdint>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "cli/format/printable.h"
#include "cli/format/text_lines.h"

namespace chasqui::cli {
namespace {

absl::StatusOr<std::string> convert_to_utf8(std::string bytes, const std::string& encoding) {
  iconv_t converter = ::iconv_open("UTF-8", encoding.c_str());
  if (reinterpret_cast<std::intptr_t>(converter) == -1) {
    return absl::InvalidArgumentError(
        absl::StrCat("this system cannot read the encoding \"", encoding, "\": save the file as CSV UTF-8"));
  }
  std::string converted(4 * bytes.size(), '\0');
  char* input = bytes.data();
  char* output = converted.data();
  std::size_t input_left = bytes.size();
  std::size_t output_left = converted.size();
  ::iconv(converter, &input, &input_left, &output, &output_left);
  ::iconv(converter, nullptr, nullptr, &output, &output_left);  // some converters hold back the last character
  ::iconv_close(converter);
  converted.resize(converted.size() - output_left);
  if (input_left == 0) return converted;
  return absl::InvalidArgumentError(absl::StrCat("line ", std::ranges::count(converted, '\n') + 1, " is not valid ",
                                                 encoding, ": save the file as CSV UTF-8, or pass its --encoding"));
}

std::string join_text_lines(std::string_view bytes) {
  TextLines lines;
  lines.add(bytes);
  lines.end();
  std::string joined;
  while (const std::optional<TextLines::Line> line = lines.next()) absl::StrAppend(&joined, line->text, "\n");
  std::ranges::replace(joined, '\r', '\n');
  return joined;
}

bool has_multibyte_utf8_line(const std::string& lines) {
  for (const absl::string_view line : absl::StrSplit(lines, '\n')) {
    if (!std::ranges::all_of(line, absl::ascii_isascii) && is_utf8({line.data(), line.size()})) return true;
  }
  return false;
}

}  // namespace

absl::StatusOr<SheetText> decode_sheet(std::string_view bytes, const std::string& encoding) {
  absl::StatusOr<std::string> converted = std::string(bytes);
  if (!encoding.empty()) converted = convert_to_utf8(*converted, encoding);
  if (!converted.ok()) return converted.status();
  const auto lines = std::max(std::ranges::count(*converted, '\n'), std::ranges::count(*converted, '\r'));
  if (std::cmp_greater(lines, csv_lines_max))
    return absl::InvalidArgumentError(
        absl::StrCat("the file has ", lines, " lines, and the limit is ", csv_lines_max, ": split it"));
  SheetText sheet{join_text_lines(*converted)};
  if (sheet.text.find('\0') != std::string::npos)
    return absl::InvalidArgumentError("the file is a workbook or other binary data: save it as CSV UTF-8");
  const bool is_unicode = is_utf8(sheet.text) || bytes.starts_with("\uFEFF") ||
                          bytes.find('\0') != std::string_view::npos || has_multibyte_utf8_line(sheet.text);
  if (is_unicode) return sheet;
  converted = convert_to_utf8(std::move(sheet.text), "Windows-1252");
  if (!converted.ok()) return converted.status();
  return SheetText{*std::move(converted), true};
}

std::string possible_separators(std::string_view text) {
  const bool is_declared = text.starts_with("sep=") && text.find('\n') == 5;
  return std::string(is_declared ? text.substr(4, 1) : ",;\t|");
}

std::optional<CsvRow> CsvReader::next() {
  if (rest_.empty()) return std::nullopt;
  CsvRow row;
  row.number = ++rows_;
  do {
    read_cell(row);
    row.is_oversized = row.cells.size() > csv_row_cells_max || row.cells.back().size() > csv_cell_bytes_max;
  } while (!row.is_oversized && consume(separator_));
  if (row.is_oversized) {
    row.cells.back().clear();
    read_until('\n', '\n');
  }
  consume('\n');
  return row;
}

bool CsvReader::consume(char character) {
  const bool is_next = rest_.starts_with(character);
  if (is_next) rest_.remove_prefix(1);
  return is_next;
}

std::string_view CsvReader::read_until(char end, char other_end) {
  const std::string_view part(rest_.begin(),
                              std::ranges::find_if(rest_, [=](char c) { return c == end || c == other_end; }));
  rest_.remove_prefix(part.size());
  return part;
}

void CsvReader::read_cell(CsvRow& row) {
  rest_.remove_prefix(std::min(rest_.find_first_not_of(' '), rest_.size()));
  if (!consume('"')) {
    row.cells.emplace_back(read_until(separator_, '\n'));
    return;
  }
  for (std::string& cell = row.cells.emplace_back();; cell += '"') {
    cell += read_until('"', '"');
    if (!consume('"')) row.has_stray_quote = true;
    if (!consume('"')) break;
  }
  if (read_until(separator_, '\n').find_first_not_of(' ') != std::string_view::npos) row.has_stray_quote = true;
}

}  // namespace chasqui::cli
