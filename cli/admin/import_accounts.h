// The server's side of `chasqui admin user import`: which people already have accounts, and how the others get one.
//
// One request creates a whole account, so an interrupted import leaves no partial ones. No request is sent for a person
// who has an account: a SCIM POST would reactivate one that its client has deleted.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "cli/admin/imported_addresses.h"
#include "cli/admin/people_file.h"
#include "cli/commands/api_client.h"

namespace chasqui::cli {

struct ImportOutcome {
  const char* status = "";  // as listed in docs/operating/import.md
  std::string handle = {};
  std::string link = {};
  std::string error = {};
  std::string account_id = {};  // of an account with a password link
};

class ExistingAccounts {
 public:
  // Reads all accounts or, if `scim` is not null, those of that client, whose bot has the ID `scim_bot`.
  [[nodiscard]] static absl::StatusOr<ExistingAccounts> read(const ApiClient& admin, const ApiClient* scim,
                                                             const std::string& scim_bot);

  // Returns nothing if the person is new.
  [[nodiscard]] std::optional<ImportOutcome> find(const ListedPerson& person, const ImportedAddresses& addresses) const;

 private:
  struct Account {
    std::string handle;
    std::string label;  // confirms that a row means this person: the display name, or the SCIM userName if there is one
    const char* status = "";
    std::string id = {};
  };

  [[nodiscard]] std::optional<ImportOutcome> find_by_address(const ListedPerson& person,
                                                             const ImportedAddresses& addresses) const;

  absl::Status read_handles(const ApiClient& admin);
  absl::Status read_scim_users(const ApiClient& scim);
  absl::Status read_deleted_scim_users(const ApiClient& admin, const std::string& scim_bot);

  std::map<std::string, Account> by_username_;  // in lower case
  std::map<std::string, Account> by_external_id_;
  std::map<std::string, std::string> handles_;  // by account ID
};

// `api` must have a SCIM token if the person has an external ID. A refusal of this person is an outcome; an error
// concerns the whole import.
[[nodiscard]] absl::StatusOr<ImportOutcome> create_imported_account(const ApiClient& api, const ListedPerson& person);
// Gives an account without a password a link that replaces its earlier one.
[[nodiscard]] absl::StatusOr<ImportOutcome> replace_password_link(const ApiClient& api, ImportOutcome known);

}  // namespace chasqui::cli
