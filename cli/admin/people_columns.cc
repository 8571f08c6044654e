#include "cli/admin/people_columns.h"

#include <algorithm>
#include <initializer_list>
#include <optional>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "cli/args/typed_words.h"
#include "cli/format/printable.h"

namespace chasqui::cli {
namespace people_columns {
namespace {

using enum PeopleColumn;

constexpr std::size_t heading_bytes_max = 80;
constexpr std::size_t known_columns_max = 64;

constexpr std::pair<std::string_view, PeopleColumn> headings[] = {{"username", Username},
                                                                  {"handle", Username},
                                                                  {"login", Username},
                                                                  {"loginname", Username},
                                                                  {"userprincipalname", Username},
                                                                  {"email", Email},
                                                                  {"emailaddress", Email},
                                                                  {"mail", Email},
                                                                  {"primaryemail", Email},
                                                                  {"workemail", Email},
                                                                  {"fullname", FullName},
                                                                  {"name", Name},
                                                                  {"displayname", DisplayName},
                                                                  {"firstname", FirstName},
                                                                  {"givenname", FirstName},
                                                                  {"lastname", LastName},
                                                                  {"familyname", LastName},
                                                                  {"surname", LastName},
                                                                  {"externalid", ExternalId},
                                                                  {"subject", ExternalId},
                                                                  {"id", DirectoryId},
                                                                  {"objectid", DirectoryId},
                                                                  {"status", Status},
                                                                  {"accountstatus", Status},
                                                                  {"accounttype", Status},
                                                                  {"usertype", Status},
                                                                  {"accountenabled", IsEnabled},
                                                                  {"enabled", IsEnabled},
                                                                  {"active", IsEnabled},
                                                                  {"suspended", IsDisabled},
                                                                  {"archived", IsDisabled},
                                                                  {"deleted", IsDisabled},
                                                                  {"blockcredential", IsDisabled},
                                                                  {"isbot", IsBot}};

constexpr std::pair<std::string_view, PersonKind> statuses[] = {{"suspended", PersonKind::Deactivated},
                                                                {"deactivated", PersonKind::Deactivated},
                                                                {"archived", PersonKind::Deactivated},
                                                                {"disabled", PersonKind::Deactivated},
                                                                {"inactive", PersonKind::Deactivated},
                                                                {"deleted", PersonKind::Deactivated},
                                                                {"terminated", PersonKind::Deactivated},
                                                                {"bot", PersonKind::Bot},
                                                                {"guest", PersonKind::Guest},
                                                                {"singlechannelguest", PersonKind::Guest},
                                                                {"multichannelguest", PersonKind::Guest},
                                                                {"multiplechannelguest", PersonKind::Guest},
                                                                {"restricted", PersonKind::Guest},
                                                                {"ultrarestricted", PersonKind::Guest}};

// A spreadsheet saves a Boolean in its user's language.
constexpr std::string_view true_words[] = {"true",      "yes",        "1",    "wahr", "vrai",
                                           "verdadero", "verdadeiro", "vero", "waar"};
constexpr std::string_view false_words[] = {"false", "no", "0", "falsch", "faux", "falso", "onwaar"};

// Ignores case, spacing and a remark such as "[Required]".
std::string keyword(std::string_view cell) {
  std::string key;
  if (cell.size() > heading_bytes_max) return key;
  for (std::size_t i = 0; i < cell.size() && cell[i] != '['; ++i) {
    const auto byte = static_cast<unsigned char>(cell[i]);
    // UTF-8 sequences that begin with these bytes include every invisible mark and wide space, and no Latin letter.
    if (byte == 0xC2 || (byte >= 0xE1 && byte <= 0xE3) || byte == 0xEF) {
      i += byte == 0xC2 ? 1 : 2;
    } else if (byte > ' ' && byte != '_' && byte != '-') {
      key += absl::ascii_tolower(byte);
    }
  }
  return key;
}

template <typename Value, std::size_t size>
std::optional<Value> look_up(const std::pair<std::string_view, Value> (&table)[size], std::string_view cell) {
  if (cell.size() < 2) return std::nullopt;
  const std::string key = keyword(cell);
  for (const auto& [word, value] : table) {
    if (word == key) return value;
  }
  return std::nullopt;
}

template <std::size_t size>
bool is_one_of(const std::string_view (&words)[size], std::string_view cell) {
  return std::ranges::find(words, keyword(cell)) != std::end(words);
}

}  // namespace
}  // namespace people_columns

std::string in_quotes(const std::string& value) {
  constexpr std::size_t shown_bytes_max = 80;
  return absl::StrCat("\"", printable(value.substr(0, shown_bytes_max), " "),
                      value.size() > shown_bytes_max ? "...\"" : "\"");
}

std::string with_plain_spaces(const std::string& value) {
  const bool is_ascii = std::ranges::all_of(value, absl::ascii_isascii);
  std::string plain = is_ascii ? value : absl::StrReplaceAll(value, {{"\u00A0", " "}, {"\u202F", " "}});
  plain.erase(std::unique(plain.begin(), plain.end(), [](char a, char b) { return a == ' ' && b == ' '; }),
              plain.end());
  return tidy_name(plain);
}

PeopleColumns::PeopleColumns(const CsvRow& header) {
  using namespace people_columns;
  if (header.cells.size() < 2) return;
  for (std::size_t i = 0; i < header.cells.size() && positions_.size() < known_columns_max; ++i) {
    if (const auto column = look_up(headings, header.cells[i])) positions_.push_back({*column, i});
  }
}

bool PeopleColumns::has(PeopleColumn column) const {
  return std::ranges::find(positions_, column, &Position::column) != positions_.end();
}

bool PeopleColumns::is_complete() const {
  using enum PeopleColumn;
  return (has(Username) || has(Email)) &&
         (has(FullName) || has(Name) || has(DisplayName) || (has(FirstName) && has(LastName)));
}

absl::Status PeopleColumns::resolve(const CsvRow& header, bool needs_external_id) {
  using enum PeopleColumn;
  if (needs_external_id && !has(ExternalId)) {
    for (Position& position : positions_)
      position.column = position.column == DirectoryId ? ExternalId : position.column;
  }
  std::erase_if(positions_, [](const Position& position) { return position.column == DirectoryId; });
  const bool has_whole_name = has(FullName) || has(Name) || has(DisplayName);
  for (const PeopleColumn column : {Username, ExternalId, FullName, Name, DisplayName, FirstName, LastName}) {
    if (has_whole_name && (column == FirstName || column == LastName)) continue;
    const auto first = std::ranges::find(positions_, column, &Position::column);
    if (first == positions_.end()) continue;
    const auto second = std::ranges::find(first + 1, positions_.end(), column, &Position::column);
    if (second == positions_.end()) continue;
    return absl::InvalidArgumentError(
        absl::StrCat("row ", header.number, ": the columns ", in_quotes(tidy_name(header.cells[first->cell])), " and ",
                     in_quotes(tidy_name(header.cells[second->cell])), " mean the same: remove or rename one"));
  }
  return absl::OkStatus();
}

std::vector<std::string> PeopleColumns::unused_headings(const CsvRow& header) const {
  std::vector<std::string> unused = header.cells;
  for (const Position& position : positions_) unused[position.cell].clear();
  std::ranges::transform(unused, unused.begin(), tidy_name);
  std::erase(unused, "");
  return unused;
}

std::string PeopleColumns::value(const CsvRow& row, PeopleColumn column) const {
  for (const Position& position : positions_) {
    if (position.column != column) continue;
    if (std::string cell = tidy_name(row.cells[position.cell]); !cell.empty()) return cell;
  }
  return {};
}

std::string PeopleColumns::name(const CsvRow& row) const {
  using enum PeopleColumn;
  std::string name = value(row, FullName);
  if (name.empty()) {
    name = value(row, Name);
    // In "Name,Surname", the name is the first name.
    const std::string last = has(FirstName) ? "" : value(row, LastName);
    if (!name.empty() && !absl::StrContains(absl::AsciiStrToLower(name), absl::AsciiStrToLower(last)))
      name += " " + last;
  }
  if (name.empty()) name = value(row, DisplayName);
  if (name.empty()) name = value(row, FirstName) + " " + value(row, LastName);
  name = with_plain_spaces(name);
  return std::ranges::all_of(name, absl::ascii_isascii) ? name : composed(name);
}

PersonKind PeopleColumns::kind(const CsvRow& row) const {
  using namespace people_columns;
  for (const auto& [column, position] : positions_) {
    const std::string& cell = row.cells[position];
    if (column == IsEnabled && is_one_of(false_words, cell)) return PersonKind::Deactivated;
    if (column == IsDisabled && is_one_of(true_words, cell)) return PersonKind::Deactivated;
    if (column == IsBot && is_one_of(true_words, cell)) return PersonKind::Bot;
    if (column == Username && absl::StrContains(cell, "#EXT#@")) return PersonKind::Guest;  // Entra ID's external users
    if (column != Status) continue;
    if (const std::optional<PersonKind> kind = look_up(statuses, cell)) return *kind;
  }
  return PersonKind::Member;
}

}  // namespace chasqui::cli
