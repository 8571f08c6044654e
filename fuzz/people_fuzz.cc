// Fuzzes the file of `chasqui admin user import`.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "cli/admin/people_file.h"
#include "cli/format/printable.h"
#include "core/base/check.h"

namespace {

using chasqui::cli::ListedPerson;

std::string clean_row(const ListedPerson& person) {
  std::string row;
  for (const std::string& cell : {person.username, person.name, person.external_id})
    absl::StrAppend(&row, "\"", absl::StrReplaceAll(cell, {{"\"", "\"\""}}), "\",");
  return row + "\n";
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  auto file = chasqui::cli::parse_people_file(std::string(data, data + size));
  if (!file.ok()) return 0;
  for (const std::string& error : file->errors) CHASQUI_ASSERT(error.starts_with("row "), "an error names its row");
  std::erase_if(file->people, [](const ListedPerson& person) { return !person.collision.empty(); });
  std::string clean = file->has_external_ids ? "username,name,external_id,\n" : "username,name,,\n";
  for (const ListedPerson& person : file->people) clean += clean_row(person);
  CHASQUI_ASSERT(chasqui::cli::printable(clean) == clean, "accepted values are UTF-8 without control characters");
  if (file->people.empty()) return 0;
  const auto again = chasqui::cli::parse_people_file(clean);
  CHASQUI_ASSERT(again.ok() && std::ranges::equal(file->people, again->people, {}, clean_row, clean_row),
                 "a clean copy of the file lists the same people");
  return 0;
}
