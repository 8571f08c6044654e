// Remembers which account an import has created for which email address, because the server stores no addresses.
//
// A later export can then tell a namesake from the same person, and recognize a person whose name has changed.
#pragma once

#include <filesystem>
#include <map>
#include <string>
#include <vector>

#include "absl/status/status.h"

namespace chasqui::cli {

// A file in the client's home, with one line "ACCOUNT_ID HASH" for each account. Account IDs are random, so one file
// serves several servers. Threads may share the object.
class ImportedAddresses {
 public:
  explicit ImportedAddresses(const std::string& home);

  // These describe the file as it was at the start.
  [[nodiscard]] std::vector<std::string> accounts_of(const std::string& address) const;
  [[nodiscard]] bool has_other_address(const std::string& account_id, const std::string& address) const;

  [[nodiscard]] absl::Status add(const std::string& account_id, const std::string& address) const;

 private:
  std::filesystem::path path_;
  std::map<std::string, std::string> hashes_;         // by account ID
  std::multimap<std::string, std::string> accounts_;  // by hash
};

}  // namespace chasqui::cli
