#include "cli/admin/people_file.h"

#include <utf8proc.h>

#include <algorithm>
#include <array>
#include <boost/locale/encoding_utf.hpp>
#include <map>
#include <optional>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "cli/admin/derived_username.h"
#include "cli/admin/people_columns.h"
#include "cli/args/typed_words.h"
#include "cli/format/csv_reader.h"
#include "cli/format/printable.h"
#include "core/base/bounds.h"
#include "core/client/mentions.h"

namespace chasqui::cli {
namespace people_file {
namespace {

constexpr std::size_t value_bytes_max = 255;  // of a SCIM attribute
constexpr std::size_t errors_max = 100;
constexpr std::size_t cells_above_header_max = 100'000;
constexpr std::size_t listed_values_max = 10;

using enum PeopleColumn;

std::optional<CsvRow> next_filled_row(CsvReader& reader) {
  const auto is_blank = [](const std::string& cell) {
    return cell.empty() || (cell.size() <= value_bytes_max && tidy_name(cell).empty());
  };
  while (std::optional<CsvRow> row = reader.next()) {
    if (row->is_oversized || !std::ranges::all_of(row->cells, is_blank)) return row;
  }
  return std::nullopt;
}

std::string short_list(std::vector<std::string> values) {
  const std::size_t omitted = values.size() - std::min(values.size(), listed_values_max);
  values.resize(values.size() - omitted);
  return absl::StrCat(absl::StrJoin(values, ", "), omitted == 0 ? "" : absl::StrCat(" and ", omitted, " more"));
}

// A mail program copies an address as "mailto:ADDRESS" or "NAME <ADDRESS>".
std::string bare_address(std::string cell) {
  if (const std::size_t open = cell.rfind('<'); open != std::string::npos && cell.ends_with('>'))
    cell = cell.substr(open + 1, cell.size() - open - 2);
  return tidy_name(absl::StartsWithIgnoreCase(cell, "mailto:") ? cell.substr(cell.find(':') + 1) : cell);
}

bool is_address(const std::string& value) {
  const std::size_t at = value.find('@');
  return at != std::string::npos && at != 0 && at + 1 < value.size() && at == value.rfind('@') &&
         value.find_first_of(" ,;") == std::string::npos;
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
  if (value.size() > value_bytes_max) return "is longer than 255 bytes: shorten it";
  if (value.front() == '=' || value.front() == '#')
    return "is a formula, a formula's error or a comment: replace it with the value";
  if (std::ranges::all_of(value, [](char c) { return c >= ' ' && c <= '~' && c != '?'; })) return nullptr;
  if (!is_utf8(value))
    return "has another encoding than the rest of the file: correct it, or pass the file's --encoding";
  if (is_encoding_guessed && !looks_western(value))
    return "seems to be neither UTF-8 nor Windows-1252: save the file as CSV UTF-8, or pass its --encoding";
  if (has_damaged_characters(value)) return "has damaged characters: correct it, and save the file as CSV UTF-8";
  if (printable(value, " ") != value || absl::StrContains(value, "\t") || absl::StrContains(value, "\u2028") ||
      absl::StrContains(value, "\u2029"))
    return "has a line break or a control character: remove it";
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
  RowChecker(const PeopleColumns& columns, bool is_encoding_guessed)
      : columns_(columns), is_encoding_guessed_(is_encoding_guessed) {}

  absl::StatusOr<ListedPerson> read(const CsvRow& row) {
    ListedPerson person{row.number, columns_.value(row, Username), columns_.name(row), columns_.value(row, ExternalId),
                        bare_address(columns_.value(row, Email))};
    if (person.email.empty() && is_address(person.username)) person.email = person.username;
    const bool is_named_by_email = person.username.empty() && columns_.has(Email);
    if (is_named_by_email) person.username = person.email;
    absl::Status status = check_identifier(is_named_by_email ? "email address" : "username", person.username);
    if (is_named_by_email && !is_address(person.email))
      status.Update(
          invalid("email address", person.email, "is not valid: write one address, such as name@example.org"));
    if (!status.ok()) return status;
    if (fault_of_text(person.email, false) != nullptr) person.email.clear();
    // In Slack, people choose their own names, or have none yet.
    if (!is_encoding_guessed_ && is_utf8(person.name) && !check_name(person.name).ok() && columns_.has(Status) &&
        !person.email.empty())
      person.name = person.username.substr(0, person.username.find('@', 1));
    if (!columns_.has(ExternalId)) status = choose_handle(person);
    status.Update(check_name(person.name));
    if (columns_.has(ExternalId)) {
      status.Update(check_unique("username", absl::AsciiStrToLower(person.username), row.number));
      status.Update(check_identifier("external ID", person.external_id));
      status.Update(check_unique("external ID", person.external_id, row.number));
    }
    if (!status.ok()) return status;
    return person;
  }

  // A username that the file spells out takes precedence over one that is derived.
  void note_collisions(std::vector<ListedPerson>& people) {
    for (ListedPerson& person : people) {
      if (!person.is_username_derived) continue;
      const auto [first, is_new] = first_rows_.try_emplace("username:" + person.username, person.row);
      if (is_new) continue;
      person.collision =
          absl::StrCat("the username ", in_quotes(person.username), ", derived for ", person.email, ", belongs to row ",
                       first->second, ": give this row a different one in the column \"username\"");
    }
  }

 private:
  absl::Status choose_handle(ListedPerson& person) {
    const std::string given = std::exchange(person.username, client::fold_handle(person.username));
    if (client::may_be_handle(person.username)) return check_unique("username", person.username, person.row);
    person.username = is_address(person.email) ? derived_username(given, person.name) : "";
    if (person.username.empty())
      return invalid("username", given,
                     "is not valid: use 3 to 32 of a-z, 0-9, '_' and '.', with no '.' at either end");
    person.is_username_derived = true;
    return check_unique("email address", absl::AsciiStrToLower(person.email), person.row);
  }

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
    const auto [first, is_new] = first_rows_.try_emplace(absl::StrCat(label, ":", value), row);
    return is_new ? absl::OkStatus()
                  : invalid(label, value, absl::StrCat("is also in row ", first->second, ": change or remove one"));
  }

  const PeopleColumns& columns_;
  bool is_encoding_guessed_;
  absl::flat_hash_map<std::string, std::size_t> first_rows_;  // by label and value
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

absl::Status check_shape(const CsvRow& row, const CsvRow& header) {
  if (row.has_stray_quote)
    return absl::InvalidArgumentError(
        "a quoted cell does not end with a quote: close it, and double the quotes within it");
  if (row.is_oversized)
    return absl::InvalidArgumentError(absl::StrCat("it has more than ", csv_row_cells_max,
                                                   " cells or a cell of more than ", csv_cell_bytes_max >> 10,
                                                   " KiB: shorten or remove it"));
  if (row.cells.size() == header.cells.size()) return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat("the header has ", header.cells.size(), " cells, but this row has ", row.cells.size(),
                   ": complete or remove the row, and put quotes around a value that contains the separator"));
}

// The rows that get no account, and the statuses of those that do, so that an unknown word for "left" is noticed.
class Omissions {
 public:
  bool skips(const PeopleColumns& columns, const CsvRow& row) {
    const PersonKind kind = columns.kind(row);
    if (kind != PersonKind::Member) rows_[kind].push_back(absl::StrCat(row.number));
    if (kind == PersonKind::Member && columns.has(Status)) ++statuses_[columns.value(row, Status)];
    return kind != PersonKind::Member;
  }
  [[nodiscard]] bool is_empty() const { return rows_.empty(); }

  void report(PeopleFile& file) const {
    for (const auto& [kind, rows] : rows_) {
      const char* label = kind == PersonKind::Deactivated ? "deactivated people"
                          : kind == PersonKind::Bot       ? "bots"
                                                          : "external guests";
      file.notices.push_back(absl::StrCat("skipped ", label, ": ", rows.size(), rows.size() == 1 ? " (row " : " (rows ",
                                          short_list(rows), ")"));
    }
    std::vector<std::string> unusual;
    for (const auto& [status, count] : statuses_) {
      const auto is_status = [&status](const char* usual) { return absl::EqualsIgnoreCase(status, usual); };
      if (std::ranges::none_of(usual_statuses, is_status))
        unusual.push_back(absl::StrCat(in_quotes(status), " (", count, ")"));
    }
    if (!unusual.empty()) file.notices.push_back("people with these statuses are imported: " + short_list(unusual));
  }

 private:
  static constexpr std::array usual_statuses{"", "active", "member", "admin", "owner", "primary owner"};

  std::map<PersonKind, std::vector<std::string>> rows_;
  std::map<std::string, std::size_t> statuses_;
};

absl::StatusOr<PeopleFile> read_rows(CsvReader& reader, const CsvRow& header, bool is_encoding_guessed,
                                     bool needs_external_ids, PeopleFile file) {
  const PeopleColumns declared(header);
  PeopleColumns columns = declared;
  if (absl::Status status = columns.resolve(header, needs_external_ids); !status.ok()) return status;
  if (std::vector<std::string> unused = columns.unused_headings(header); !unused.empty()) {
    std::ranges::transform(unused, unused.begin(), in_quotes);
    file.notices.push_back("these columns are ignored: " + short_list(unused));
  }
  file.has_external_ids = columns.has(ExternalId);
  RowChecker checker(columns, is_encoding_guessed);
  Omissions omissions;
  while (const std::optional<CsvRow> row = next_filled_row(reader)) {
    if (const PeopleColumns repeated(*row); repeated.is_complete()) {
      if (repeated == declared) continue;
      return absl::InvalidArgumentError(
          absl::StrCat("row ", row->number, " begins a table with other columns: move it to a file of its own"));
    }
    const absl::Status shape = check_shape(*row, header);
    if (shape.ok() && omissions.skips(columns, *row)) continue;
    absl::StatusOr<ListedPerson> person = shape.ok() ? checker.read(*row) : shape;
    if (person.ok()) {
      file.has_emails = file.has_emails || !person->email.empty();
      file.people.push_back(*std::move(person));
    } else if (file.errors.size() < errors_max) {
      file.errors.push_back(absl::StrCat("row ", row->number, ": ", person.status().message()));
    } else {
      file.errors.push_back(absl::StrCat("row ", row->number, " is invalid too, and the rest was not checked"));
      break;
    }
  }
  if (file.people.empty() && file.errors.empty() && omissions.is_empty())
    return absl::InvalidArgumentError(
        absl::StrCat("nobody is listed below the header in row ", header.number, ": add a row for each person"));
  checker.note_collisions(file.people);
  omissions.report(file);
  if (is_encoding_guessed) note_guessed_encoding(file);
  return file;
}

}  // namespace
}  // namespace people_file

absl::StatusOr<PeopleFile> parse_people_file(std::string_view bytes, const std::string& encoding,
                                             bool needs_external_ids) {
  const absl::StatusOr<SheetText> sheet = decode_sheet(bytes, encoding);
  if (!sheet.ok()) return sheet.status();
  for (const char separator : possible_separators(sheet->text)) {
    if (sheet->text.find(separator) == std::string::npos) continue;
    CsvReader reader(sheet->text, separator);
    bool has_title = false;
    // Sorting a sheet can move people above its header.
    for (std::size_t cells = 0; cells < people_file::cells_above_header_max;) {
      const std::optional<CsvRow> row = people_file::next_filled_row(reader);
      if (!row) break;
      cells += row->cells.size();
      if (!PeopleColumns(*row).is_complete() || row->has_stray_quote || row->is_oversized) {
        has_title = has_title || !tidy_name(row->cells.front()).starts_with("sep=");
        continue;
      }
      PeopleFile file;
      if (has_title)
        file.notices.push_back(absl::StrCat("everything above the header in row ", row->number, " is ignored"));
      return people_file::read_rows(reader, *row, sheet->is_encoding_guessed, needs_external_ids, std::move(file));
    }
  }
  return absl::InvalidArgumentError(
      "the file has no header that names both a person's name and their address or username: add a first row with the "
      "columns \"name\" and \"email\" or \"username\"");
}

}  // namespace chasqui::cli
