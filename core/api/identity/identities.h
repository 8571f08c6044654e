// Maps single sign-on identities to accounts (docs/internals/api.md, "Identities").
//
// An identity is linked if its record names an account, and that account has the identity. The two are on different
// shards, so every change takes three steps:
//   1. Read the account's SignOn record.
//   2. Point the identity's record at the account, with reserve_identity().
//   3. Give the account the identity, in a transaction that compares the SignOn record, with add_sign_on_write().
// Nothing is visible before step 3. Whoever takes over an unfinished reservation first changes the SignOn record of its
// account, so that step 3 of the earlier request fails. An account therefore never has an identity that leads
// elsewhere.
#pragma once

#include <string>
#include <vector>

#include "core/api/call.h"
#include "core/api/users.h"
#include "proto/api.pb.h"
#include "proto/records.pb.h"

namespace chasqui::api {

// How often a request starts over after losing a race. Creating an account takes three rounds.
inline constexpr int identity_rounds_max = 12;

// The hash that stands for a value of the configured subject claim.
[[nodiscard]] std::string identity_of(const Call& call, const std::string& subject);

// An account and its SignOn record, from one snapshot.
struct SignOn {
  UserId user;
  StoredAccount account;  // the ID is 0 if the account does not exist
  std::string stored;     // the record as it was read
  records::SignOn state;  // add_sign_on_write() stores this
};
Task<SignOn> read_sign_on(Call& call, UserId user);
// The transaction fails with ABORTED if the record has changed since it was read.
void add_sign_on_write(Call& call, Query& transaction, const SignOn& sign_on);

struct IdentityLookup {
  [[nodiscard]] bool is_linked() const { return holder.account.row.security().identity() == identity; }

  std::string identity;
  std::string stored;  // its record; empty if there is none, and then the other members are empty too
  std::string handle;
  SignOn holder;
  bool awaits_account = false;  // the record was written for a new account, which can still be created
};
Task<IdentityLookup> look_up_identity(Call& call, const std::string& identity);
// Returns false if another request came first. The identity must not be linked to another account.
Task<bool> reserve_identity(Call& call, const IdentityLookup& lookup, UserId user, const std::string& handle);

// What the provider has confirmed about a person.
struct VerifiedIdentity {
  ExternalResponse claims;
  std::vector<std::string> earlier_claims;  // those whose values are in claims.earlier_subjects()
};
// Fails the call unless the provider accepts the code, and the person has the required claim.
Task<VerifiedIdentity> redeem_code(Call& call, const SsoLoginRequest& request);

struct IdentityMatch {
  IdentityLookup current;  // under the configured subject claim
  SignOn owner;            // the account that is linked under that claim or else an earlier one, if any
};
Task<IdentityMatch> match_identity(Call& call, const VerifiedIdentity& verified);

// The claims only suggest a handle. An existing account with that handle is never used.
Task<std::string> free_handle(Call& call, const ExternalResponse& claims);

// Fails the call if `account` is the caller's own, and its identity is the only way to log in to it.
Task<> keep_own_last_login(Call& call, const StoredAccount& account);
// Fails the call with ALREADY_EXISTS.
Task<> refuse_taken_identity(Call& call, const StoredAccount& owner);
// Writes a line to the server's log. `reason` must contain no name, and no text from outside the server.
Task<> log_sso_refusal(Call& call, client::Code code, const std::string& reason, const std::string& subject);

}  // namespace chasqui::api
