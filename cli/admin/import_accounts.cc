#include "cli/admin/import_accounts.h"

#include <set>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "cli/format/json_members.h"
#include "cli/home/titles.h"
#include "core/base/percent_encoding.h"

namespace chasqui::cli {
namespace {

namespace json = boost::json;

constexpr char scim_users_path[] = "/v1/scim/v2/Users";
constexpr char scim_extension[] = "urn:chasqui:scim:2.0:User";

json::object nested_object(const json::object& object, const char* name) {
  const json::object* nested = object_at(object, name);
  return nested == nullptr ? json::object() : *nested;
}

absl::Status visit_all_accounts(const ApiClient& admin, json::object query, const ApiClient::Visit& visit) {
  Options all;
  all.lists_all = true;
  return admin.list(all, "/v1/admin/users", std::move(query), visit).status();
}

ImportOutcome failed_import(std::string error) {
  return {.status = "failed", .error = std::move(error)};
}

}  // namespace

absl::StatusOr<ExistingAccounts> ExistingAccounts::read(const ApiClient& admin, const ApiClient* scim,
                                                        const std::string& scim_bot) {
  ExistingAccounts accounts;
  absl::Status status = scim == nullptr ? accounts.read_handles(admin) : accounts.read_scim_users(*scim);
  // In this order, an account that is deleted meanwhile is in at least one of the lists.
  if (status.ok() && scim != nullptr) status = accounts.read_deleted_scim_users(admin, scim_bot);
  if (!status.ok()) return status;
  return accounts;
}

absl::Status ExistingAccounts::read_handles(const ApiClient& admin) {
  return visit_all_accounts(admin, {}, [this](const json::object& user) {
    const bool has_login = flag_at(user, "has_password") || flag_at(user, "has_sso");
    const std::string handle = string_at(user, "handle");
    const std::string id = scalar_text(user.at("id"));
    by_username_[handle] = {handle, flag_at(user, "is_bot") ? "(a bot)" : string_at(user, "name"),
                            flag_at(user, "is_suspended") ? "suspended"
                            : has_login                   ? "exists"
                                                          : "no_password",
                            id};
    handles_[id] = handle;
  });
}

absl::Status ExistingAccounts::read_scim_users(const ApiClient& scim) {
  constexpr std::uint64_t page_users = 200;
  for (std::uint64_t start = 1, total = 1; start <= total; start += page_users) {
    const absl::StatusOr<json::object> page =
        scim.call("GET", scim_users_path, {{"startIndex", start}, {"count", page_users}});
    if (!page.ok()) return page.status();
    total = number_at(*page, "totalResults");
    for (const json::object& user : objects_at(*page, "Resources")) {
      const json::object extension = nested_object(user, scim_extension);
      Account account{string_at(extension, "handle"), string_at(user, "userName"),
                      flag_at(extension, "suspended") ? "suspended" : "exists"};
      by_username_[absl::AsciiStrToLower(account.label)] = account;
      // An assigned account has no attributes yet, and shows its handle as the userName.
      if (account.label == account.handle && string_at(user, "displayName").empty()) account.label.clear();
      by_external_id_[string_at(user, "externalId")] = account;
    }
  }
  return absl::OkStatus();
}

// They are suspended, and hidden from their client.
absl::Status ExistingAccounts::read_deleted_scim_users(const ApiClient& admin, const std::string& scim_bot) {
  std::set<std::string> handles;
  absl::Status status = visit_all_accounts(
      admin, {{"filter", "suspended"}}, [&](const json::object& user) { handles.insert(string_at(user, "handle")); });
  if (!status.ok()) return status;
  for (const auto& [id, account] : by_external_id_) handles.erase(account.handle);
  for (const std::string& handle : handles) {
    const absl::StatusOr<json::object> user = admin.call("GET", "/v1/admin/users/" + percent_encode(handle));
    if (!user.ok()) return user.status();
    const json::object assignment = nested_object(*user, "scim");
    if (scalar_text(nested_object(assignment, "bot")["id"]) == scim_bot)
      by_external_id_[string_at(assignment, "external_id")] = {handle, "", "suspended"};
  }
  return absl::OkStatus();
}

// A username that the file spells out may be a second account on purpose, so its name must match as well.
std::optional<ImportOutcome> ExistingAccounts::find_by_address(const ListedPerson& person,
                                                               const ImportedAddresses& addresses) const {
  if (person.email.empty() || (!person.is_username_derived && by_username_.contains(person.username)))
    return std::nullopt;
  for (const std::string& id : addresses.accounts_of(person.email)) {
    if (!handles_.contains(id)) continue;
    const Account& account = by_username_.at(handles_.at(id));
    if (person.is_username_derived || fold_title(account.label) == fold_title(person.name))
      return ImportOutcome{.status = account.status, .handle = account.handle, .account_id = id};
  }
  return std::nullopt;
}

std::optional<ImportOutcome> ExistingAccounts::find(const ListedPerson& person,
                                                    const ImportedAddresses& addresses) const {
  if (std::optional<ImportOutcome> same = find_by_address(person, addresses)) return same;
  if (!person.collision.empty()) return failed_import(person.collision);
  if (const auto known = by_external_id_.find(person.external_id); known != by_external_id_.end()) {
    const Account& account = known->second;
    if (account.label.empty() || fold_title(account.label) == fold_title(person.username))
      return ImportOutcome{account.status, account.handle};
    return failed_import(absl::StrCat("the external ID \"", person.external_id, "\" belongs to ", account.label,
                                      ", not to ", person.username, ": correct or remove the row"));
  }
  const auto known = by_username_.find(absl::AsciiStrToLower(person.username));
  if (known == by_username_.end()) return std::nullopt;
  const Account& account = known->second;
  if (!person.external_id.empty()) {
    return failed_import(absl::StrCat("the username \"", person.username, "\" belongs to the account ", account.handle,
                                      ", which has another external ID: correct the ID, or choose another username"));
  }
  if (person.is_username_derived && addresses.has_other_address(account.id, person.email)) {
    return failed_import(absl::StrCat("the account ", account.handle, " was imported for another address than ",
                                      person.email, ": fill in the column \"username\", with ", account.handle,
                                      " only if this is the same person"));
  }
  if (fold_title(account.label) == fold_title(person.name))
    return ImportOutcome{.status = account.status, .handle = account.handle, .account_id = account.id};
  return failed_import(absl::StrCat("the account ", account.handle, " exists with the name \"", account.label,
                                    "\", not \"", person.name,
                                    "\": give this row a different username in the column \"username\", or remove the "
                                    "row if this is the same person"));
}

absl::StatusOr<ImportOutcome> create_imported_account(const ApiClient& api, const ListedPerson& person) {
  const bool uses_scim = !person.external_id.empty();
  const absl::StatusOr<json::object> created =
      uses_scim
          ? api.call("POST", scim_users_path,
                     {{"externalId", person.external_id}, {"userName", person.username}, {"displayName", person.name}})
          : api.call("POST", "/v1/admin/users", {{"handle", person.username}, {"name", person.name}});
  if (absl::IsAlreadyExists(created.status()))
    return failed_import(
        absl::StrCat(created.status().message(), " (if another import was running, repeat this one first)"));
  if (absl::IsInvalidArgument(created.status())) return failed_import(std::string(created.status().message()));
  if (!created.ok()) return created.status();
  return ImportOutcome{"created", string_at(nested_object(*created, uses_scim ? scim_extension : "account"), "handle"),
                       string_at(nested_object(*created, "link"), "url"), "",
                       uses_scim ? "" : scalar_text(nested_object(*created, "account")["id"])};
}

absl::StatusOr<ImportOutcome> replace_password_link(const ApiClient& api, ImportOutcome known) {
  const absl::StatusOr<json::object> link =
      api.call("POST", "/v1/admin/users/" + percent_encode(known.handle) + "/password-reset");
  if (!link.ok()) return link.status();
  known.link = string_at(*link, "url");
  return known;
}

}  // namespace chasqui::cli
