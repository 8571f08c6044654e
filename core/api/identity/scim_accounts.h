// Creates and changes the accounts of SCIM clients (docs/decisions/0042-scim-owns-its-accounts.md).
//
// A userName and an externalId are each unique among the accounts of one bot. They are reserved exactly like single
// sign-on identities (identities.h): a record leads to the account, and counts only while the account has that value.
// Every change compares the account's SignOn record, so the owner that a handler has read is still the owner when the
// change commits.
#pragma once

#include <string>

#include "core/api/identity/identities.h"
#include "core/base/levels.h"

namespace chasqui::api {

inline constexpr std::size_t scim_attribute_bytes_max = 255;
inline constexpr std::uint32_t scim_page_max = 200;

// Fails the call until the whole cluster knows SCIM. An older node would not end a SCIM token with its issuer.
Task<> require_scim_level(Call& call, std::uint32_t level = levels::organizations);
Task<StoredAccount> resolve_scim_client(Call& call, const std::string& name);

// Only what the client has set.
[[nodiscard]] state::Scim scim_attributes_in(state::Scim scim);
[[nodiscard]] std::string scim_person_name(const state::Scim& scim);
// What an administrator sees of a waiting reactivation. Two requests differ if their IDs do.
[[nodiscard]] ScimReturn describe_scim_return(const state::Scim& request);

// The hashes under which these values are reserved. A userName ignores the case of ASCII letters.
[[nodiscard]] std::string user_name_hash(UserId bot, const std::string& user_name);
[[nodiscard]] std::string external_id_hash(UserId bot, const std::string& external_id);
[[nodiscard]] bool has_scim_hash(const StoredAccount& account, const std::string& hash);
// The account that has the value with this hash. Its `user` is 0 if there is none.
Task<SignOn> find_by_scim_hash(Call& call, const std::string& hash);

// These two make one attempt. They fail the call with ALREADY_EXISTS if another account has one of the values.
//
// Returns false if another request came first, or if the outcome is unknown. The audit entry has `action`, and
// the externalId followed by `note`.
Task<bool> try_change_scim(Call& call, const SignOn& own, const state::Scim& wanted, const char* action,
                           const std::string& note);
struct ScimCreation {
  UserId user;  // the account that the attempt may have created; 0: it did not get that far
  bool is_done = false;
};
// With single sign-on, the new account is linked to the identity whose subject is its externalId.
Task<ScimCreation> try_create_scim(Call& call, const state::Scim& wanted);

// For an administrator who gives an account another externalId. Fails the call if another account has one of the values
// of `wanted`. With single sign-on, it then links that identity, under all rules of that route.
Task<> link_external_id(Call& call, UserId user, const state::Scim& wanted);

// Fails the call after the last attempt.
Task<> give_up_scim_change(Call& call);

void describe_scim_assignment(const StoredAccount& account, ScimAssignment& out);

}  // namespace chasqui::api
