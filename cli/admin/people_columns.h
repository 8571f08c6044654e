// Recognizes the columns of a list of people, as directories export them and as administrators type them.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "cli/format/csv_reader.h"

namespace chasqui::cli {

enum class PeopleColumn {
  Username,
  Email,
  FullName,
  Name,
  DisplayName,
  FirstName,
  LastName,
  ExternalId,
  DirectoryId,  // serves as the external ID of an import for single sign-on
  Status,       // a word, such as "Suspended" or "Guest"
  IsEnabled,
  IsDisabled,
  IsBot,
};

enum class PersonKind { Member, Deactivated, Bot, Guest };

// `value` in quotes, shortened and safe to print.
[[nodiscard]] std::string in_quotes(const std::string& value);
// Replaces non-breaking and repeated spaces, and trims.
[[nodiscard]] std::string with_plain_spaces(const std::string& value);

class PeopleColumns {
 public:
  // Any row may be a header, so this is cheap for one that is not.
  explicit PeopleColumns(const CsvRow& header);

  // Whether the row is a header: it names both an identifier and a name.
  [[nodiscard]] bool is_complete() const;
  [[nodiscard]] bool has(PeopleColumn column) const;
  [[nodiscard]] bool operator==(const PeopleColumns&) const = default;

  // Chooses the column that holds the external ID, and fails if two columns compete.
  [[nodiscard]] absl::Status resolve(const CsvRow& header, bool needs_external_id);
  [[nodiscard]] std::vector<std::string> unused_headings(const CsvRow& header) const;

  // The first such cell that is filled, trimmed.
  [[nodiscard]] std::string value(const CsvRow& row, PeopleColumn column) const;
  [[nodiscard]] std::string name(const CsvRow& row) const;
  [[nodiscard]] PersonKind kind(const CsvRow& row) const;

 private:
  struct Position {
    PeopleColumn column;
    std::size_t cell;
    bool operator==(const Position&) const = default;
  };

  std::vector<Position> positions_;
};

}  // namespace chasqui::cli
