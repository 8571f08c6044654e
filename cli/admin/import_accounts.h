// The server's side of `chasqui admin user import`: which people already have accounts, and how the others get one.
//
// One request creates a whole account, so an interrupted import leaves no partial ones. No request is sent for a person
// who has an account: a SCIM POST would reactivate one that its client has deleted.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "cli/admin/people_file.h"
#include "cli/commands/api_client.h"

namespace chasqui::cli {

struct ImportOutcome {
  const char* status = "";  // as listed in docs/operating/import.md
  std::string handle = {};
  std::string link = {};
  std::string error = {};
};

class ExistingAccounts {
 public:
  // Reads all accounts or, if `scim` is not null, those of that client, whose bot has the ID `scim_bot`.
  [[nodiscard]] static absl::StatusOr<ExistingAccounts> read(const ApiClient& admin, const ApiClient* scim,
                                                             const std::string& scim_bot);

  // Returns nothing if the person is new.
  [[nodiscard]] std::optional<ImportOutcome> find(const ListedPerson& person) const;

 private:
  struct Account {
    std::string handle;
    std::string label;  // confirms that a row means this person: the display name, or the SCIM userName if there is one
    const char* status = "";
  };

  absl::Status read_handles(const ApiClient& admin);
  absl::Status read_scim_users(const ApiClient& scim);
  absl::Status read_deleted_scim_users(const ApiClient& admin, const std::string& scim_bot);

  std::map<std::string, Account> by_username_;  // in lower case
  std::map<std::string, Account> by_external_id_;
};

// `api` must have a SCIM token if the person has an external ID. A refusal of this person is an outcome; an error
// concerns the whole import.
[[nodiscard]] absl::StatusOr<ImportOutcome> create_imported_account(const ApiClient& api, const ListedPerson& person);

}  // namespace chasqui::cli
