// Reads and checks the file of `chasqui admin user import`. docs/operating/import.md describes its format.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"

namespace chasqui::cli {

struct ListedPerson {
  std::size_t row = 0;
  std::string username;  // a folded handle or, with an external ID, a SCIM userName
  std::string name;
  std::string external_id;
  std::string email = {};
  bool is_username_derived = false;
  std::string collision = {};  // if an earlier row has the same derived username, the error for this one
};

struct PeopleFile {
  std::vector<ListedPerson> people;  // the valid rows
  std::vector<std::string> errors;   // one for each invalid row, up to a limit
  std::vector<std::string> notices;  // assumptions that the user should check
  bool has_external_ids = false;
  bool has_emails = false;
};

// Fails if the file cannot be decoded, or has no header or no rows. An empty `encoding` is detected.
// With `needs_external_ids`, a directory's own IDs serve if the file has no column of external IDs.
[[nodiscard]] absl::StatusOr<PeopleFile> parse_people_file(std::string_view bytes, const std::string& encoding = {},
                                                           bool needs_external_ids = false);

}  // namespace chasqui::cli
