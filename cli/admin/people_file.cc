#include "cli/admin/people_file.h"

#include <utf8proc.h>

#include <algorithm>
#include <array>
#include <boost/locale/encoding_utf.hpp>
#include <map>
#include <optional>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "cli/args/typed_words.h"
#include "cli/format/csv_reader.h"
#include "cli/format/printable.h"
#include "core/base/bounds.h"
#include "core/client/mentions.h"

namespace chasqui::cli {
namespace people_file {
namespace {

constexpr std::size_t value_bytes_max = 255;  // of a SCIM attribute

enum Column : std::size_t { Username, Name, FirstName, LastName, ExternalId, ColumnCount };

constexpr std::pair<std::string_view, Column> headings[] = {{"username", Username},
                                                            {"handle", Username},
                                                            {"login", Username},
                                                            {"loginname", Username},
                                                            {"userprincipalname", Username},
                                                            {"name", Name},
                                                            {"displayname", Name},
                                                            {"fullname", Name},
                                                            {"firstname", FirstName},
                                                            {"givenname", FirstName},
                                                            {"lastname", LastName},
                                                            {"familyname", LastName},
                                                            {"surname", LastName},
                                                            {"externalid", ExternalId},
                                                            {"subject", ExternalId}};

std::string in_quotes(const std::string& value) {
  constexpr std::size_t shown_bytes_max = 80;
  return absl::StrCat("\"", printable(value.substr(0, shown_bytes_max), " "),
                      value.size() > shown_bytes_max ? "...\"" : "\"");
}

std::string with_plain_spaces(const std::string& value) {
  std::string plain = absl::StrReplaceAll(value, {{"\u00A0", " "}, {"\u202F", " "}});
  plain.erase(std::unique(plain.begin(), plain.end(), [](char a, char b) { return a == ' ' && b == ' '; }),
              plain.end());
  return tidy_name(plain);
}

std::optional<CsvRow> next_filled_row(CsvReader& reader) {
  while (std::optional<CsvRow> row = reader.next()) {
    for (std::string& cell : row->cells) cell = tidy_name(cell);
    if (!std::ranges::all_of(row->cells, &std::string::empty)) return row;
  }
  return std::nullopt;
}

struct Header {
  explicit Header(CsvRow candidate) : row(std::move(candidate)) {
    for (std::size_t i = 0; i < row.cells.size(); ++i) {
      std::string key = absl::AsciiStrToLower(with_plain_spaces(row.cells[i]));
      std::erase_if(key, [](char c) { return c == ' ' || c == '\n' || c == '_' || c == '-'; });
      for (const auto& [heading, column] : headings) {
        if (key == heading) positions[column].push_back(i);
      }
    }
    if (has(Name)) positions[FirstName] = positions[LastName] = {};
  }

  [[nodiscard]] bool has(Column column) const { return !positions[column].empty(); }
  [[nodiscard]] bool is_complete() const { return has(Username) && (has(Name) || (has(FirstName) && has(LastName))); }
  [[nodiscard]] std::string value(const CsvRow& data, Column column) const {
    return has(column) ? data.cells[positions[column].front()] : std::string();
  }

  CsvRow row;
  std::array<std::vector<std::size_t>, ColumnCount> positions;
};

absl::Status check_header(const Header& header, PeopleFile& file) {
  std::vector<std::string> unused = header.row.cells;
  for (const std::vector<std::size_t>& positions : header.positions) {
    if (positions.size() > 1) {
      return absl::InvalidArgumentError(
          absl::StrCat("row ", header.row.number, ": the columns ", in_quotes(unused[positions[0]]), " and ",
                       in_quotes(unused[positions[1]]), " mean the same: remove or rename one"));
    }
    if (!positions.empty()) unused[positions.front()].clear();
  }
  std::erase(unused, "");
  std::ranges::transform(unused, unused.begin(), in_quotes);
  if (!unused.empty()) file.notices.push_back("these columns are ignored: " + absl::StrJoin(unused, ", "));
  return absl::OkStatus();
}

std::u32string code_points(const std::string& value) {
  return boost::locale::conv::utf_to_utf<char32_t>(value);
}

utf8proc_category_t category(char32_t point) {
  return utf8proc_category(static_cast<utf8proc_int32_t>(point));
}

bool is_letter(char32_t point) {
  return category(point) >= UTF8PROC_CATEGORY_LU && category(point) <= UTF8PROC_CATEGORY_LO;
}

// Read as Windows-1252, most other encodings give symbols, runs of accented letters, or capitals within words.
bool looks_western(const std::string& value) {
  int run = 0;
  char32_t previous = U' ';
  for (const char32_t point : code_points(value)) {
    const bool is_plain = point < 0x80 || std::u32string_view(U"‘’“”–´·").find(point) != std::u32string_view::npos;
    const bool is_inner_capital = category(point) == UTF8PROC_CATEGORY_LU && category(previous) == UTF8PROC_CATEGORY_LL;
    run = is_plain ? 0 : run + 1;
    if (!is_plain && (!is_letter(point) || is_inner_capital || run > 3)) return false;
    previous = point;
  }
  return true;
}

// A spreadsheet replaces the characters that an encoding lacks, and turns é into Ã© if it opens UTF-8 as Windows-1252.
bool has_damaged_characters(const std::string& value) {
  const std::u32string points = code_points(value);
  const auto is_misdecoded = [](char32_t lead, char32_t next) {
    return lead >= 0xC2 && lead <= 0xC5 && next > 0xA0 && next < 0xC0;
  };
  return points.find_first_of(U"?\uFFFD") != std::u32string::npos ||
         std::ranges::adjacent_find(points, is_misdecoded) != points.end();
}

// A spreadsheet keeps 15 digits of a number, but some providers' subjects have 21.
bool is_rounded_number(const std::string& id) {
  if (id.find_first_not_of("0123456789.,eE+") != std::string::npos) return false;
  return absl::StrContains(id, "+") || (id.size() > 20 && id.find_last_not_of('0') < 15);
}

// Returns null for a usable value.
const char* fault_of_text(const std::string& value, bool is_encoding_guessed) {
  if (value.empty()) return "is empty: fill it in, or remove the row";
  if (!is_utf8(value))
    return "has another encoding than the rest of the file: correct it, or pass the file's --encoding";
  if (is_encoding_guessed && !looks_western(value))
    return "seems to be neither UTF-8 nor Windows-1252: save the file as CSV UTF-8, or pass its --encoding";
  if (has_damaged_characters(value)) return "has damaged characters: correct it, and save the file as CSV UTF-8";
  if (printable(value, " ") != value || absl::StrContains(value, "\t") || absl::StrContains(value, "\u2028") ||
      absl::StrContains(value, "\u2029"))
    return "has a line break or a control character: remove it";
  if (value.front() == '=' || value.front() == '#')
    return "is a formula, a formula's error or a comment: replace it with the value";
  if (value.size() > value_bytes_max) return "is longer than 255 bytes: shorten it";
  return nullptr;
}

const char* fault_of_identifier(const std::string& value) {
  for (const char* quote : {"'", "\"", "‘", "“", "„"}) {
    if (value.starts_with(quote)) return "begins with a quote: remove it";
  }
  return is_rounded_number(value) ? "was rounded by a spreadsheet: format the column as text, and enter it again"
                                  : nullptr;
}

class RowChecker {
 public:
  RowChecker(const Header& header, bool is_encoding_guessed)
      : header_(header), is_encoding_guessed_(is_encoding_guessed) {}

  absl::StatusOr<ListedPerson> read(const CsvRow& row) {
    if (row.has_stray_quote)
      return absl::InvalidArgumentError(
          "a quoted cell does not end with a quote: close it, and double the quotes within it");
    if (row.cells.size() != header_.row.cells.size()) {
      return absl::InvalidArgumentError(
          absl::StrCat("the header has ", header_.row.cells.size(), " cells, but this row has ", row.cells.size(),
                       ": complete or remove the row, and put quotes around a value that contains the separator"));
    }
    const std::string name =
        absl::StrCat(header_.value(row, Name), header_.value(row, FirstName), " ", header_.value(row, LastName));
    ListedPerson person{row.number, header_.value(row, Username), composed(with_plain_spaces(name)),
                        header_.value(row, ExternalId)};
    if (!header_.has(ExternalId) && is_utf8(person.username)) person.username = client::fold_handle(person.username);
    absl::Status status = check_identifier("username", person.username);
    if (!header_.has(ExternalId) && !client::may_be_handle(person.username)) {
      status.Update(invalid("username", person.username,
                            "is not valid: use 3 to 32 of a-z, 0-9, '_' and '.', with no '.' at either end"));
    }
    status.Update(check_name(person.name));
    status.Update(check_unique("username", absl::AsciiStrToLower(person.username), row.number));
    if (header_.has(ExternalId)) {
      status.Update(check_identifier("external ID", person.external_id));
      status.Update(check_unique("external ID", person.external_id, row.number));
    }
    if (!status.ok()) return status;
    return person;
  }

 private:
  static absl::Status invalid(const char* label, const std::string& value, const std::string& fault) {
    return absl::InvalidArgumentError(
        absl::StrCat("the ", label, " ", value.empty() ? "" : in_quotes(value) + " ", fault));
  }

  absl::Status check_identifier(const char* label, const std::string& value) const {
    const char* fault = fault_of_text(value, is_encoding_guessed_);
    if (fault == nullptr) fault = fault_of_identifier(value);
    return fault == nullptr ? absl::OkStatus() : invalid(label, value, fault);
  }

  absl::Status check_name(const std::string& name) const {
    if (const char* fault = fault_of_text(name, is_encoding_guessed_)) return invalid("name", name, fault);
    const std::u32string points = code_points(name);
    if (std::ranges::none_of(points, is_letter))
      return invalid("name", name, "has no letters: correct it, or remove the row");
    if (points.size() <= bounds::name_points_max) return absl::OkStatus();
    return invalid("name", name, absl::StrCat("has more than ", bounds::name_points_max, " characters: shorten it"));
  }

  absl::Status check_unique(const char* label, const std::string& value, std::size_t row) {
    const auto [first, is_new] = first_rows_.try_emplace({label, value}, row);
    return is_new ? absl::OkStatus()
                  : invalid(label, value, absl::StrCat("is also in row ", first->second, ": change or remove one"));
  }

  const Header& header_;
  bool is_encoding_guessed_;
  std::map<std::pair<std::string, std::string>, std::size_t> first_rows_;  // by label and value
};

void note_guessed_encoding(PeopleFile& file) {
  for (const ListedPerson& person : file.people) {
    for (const std::string& value : {person.name, person.username, person.external_id}) {
      if (std::ranges::all_of(value, absl::ascii_isascii)) continue;
      file.notices.push_back(absl::StrCat("the file is read as Windows-1252, which gives ", in_quotes(value),
                                          " in row ", person.row, ": if that is wrong, pass its --encoding"));
      return;
    }
  }
}

absl::StatusOr<PeopleFile> read_rows(CsvReader& reader, const Header& header, bool is_encoding_guessed,
                                     PeopleFile file) {
  if (absl::Status status = check_header(header, file); !status.ok()) return status;
  file.has_external_ids = header.has(ExternalId);
  RowChecker checker(header, is_encoding_guessed);
  while (const std::optional<CsvRow> row = next_filled_row(reader)) {
    if (const Header repeated(*row); repeated.is_complete()) {
      if (repeated.positions == header.positions) continue;
      return absl::InvalidArgumentError(
          absl::StrCat("row ", row->number, " begins a table with other columns: move it to a file of its own"));
    }
    absl::StatusOr<ListedPerson> person = checker.read(*row);
    if (person.ok()) {
      file.people.push_back(*std::move(person));
    } else {
      file.errors.push_back(absl::StrCat("row ", row->number, ": ", person.status().message()));
    }
  }
  if (file.people.empty() && file.errors.empty())
    return absl::InvalidArgumentError(
        absl::StrCat("nobody is listed below the header in row ", header.row.number, ": add a row for each person"));
  if (is_encoding_guessed) note_guessed_encoding(file);
  return file;
}

}  // namespace
}  // namespace people_file

absl::StatusOr<PeopleFile> parse_people_file(std::string_view bytes, const std::string& encoding) {
  const absl::StatusOr<SheetText> sheet = decode_sheet(bytes, encoding);
  if (!sheet.ok()) return sheet.status();
  for (const char separator : possible_separators(sheet->text)) {
    CsvReader reader(sheet->text, separator);
    bool has_title = false;
    while (std::optional<CsvRow> row = people_file::next_filled_row(reader)) {
      const people_file::Header header(*std::move(row));
      if (!header.is_complete() || header.row.has_stray_quote) {
        has_title = has_title || !header.row.cells.front().starts_with("sep=");
        continue;
      }
      PeopleFile file;
      // Sorting a sheet can move people above its header.
      if (has_title)
        file.notices.push_back(absl::StrCat("everything above the header in row ", header.row.number, " is ignored"));
      return people_file::read_rows(reader, header, sheet->is_encoding_guessed, std::move(file));
    }
  }
  return absl::InvalidArgumentError(
      "the file has no header: add a row that names the columns \"username\", \"name\" and, for single sign-on, "
      "\"external_id\"");
}

}  // namespace chasqui::cli
