// Records who issues a grant, and decides whether the authority behind it has ended.
//
// The issuer and the grant are usually on different shards, so nothing is deleted when an administrator leaves.
// Instead, each use of the grant reads the issuer's account (docs/decisions/0038-grants-end-with-their-authority.md).
#pragma once

#include <map>
#include <string>

#include "core/api/call.h"
#include "core/shard/records.h"
#include "proto/api.pb.h"

namespace chasqui::api {

// Bounds the reads for one use of a grant.
inline constexpr int authorities_max = 8;

[[nodiscard]] state::Issuer caller_as_issuer(const Call& call);

// The accounts that the authorities of some grants belong to.
class Authorities {
 public:
  void add(const state::Issuer& issuer);
  // Fails the call if a shard is unavailable.
  Task<> read(Call& call);
  // `issuer` must have been added before read(). An unknown issuer never ends.
  [[nodiscard]] bool have_ended(const state::Issuer& issuer) const;
  [[nodiscard]] const state::Account& account(UserId user) const { return accounts_.at(user); }

 private:
  std::map<UserId, state::Account> accounts_;
};

Task<bool> has_ended(Call& call, const state::Issuer& issuer);
// Returns false if the issuer of the caller's token has ended. Otherwise, sets `call.confined_to` for a confined guest.
Task<bool> apply_token_issuer(Call& call);

void describe_issuer(const state::Issuer& issuer, Issuer& out);
void describe_device_issuer(const StoredAccount& account, const state::Device& device, Issuer& out);

// These add records of the Issued table to the transaction that issues or keeps a grant.
void index_account_grant(const Call& call, Query& transaction, UserId account);
void index_reset_link(const Call& call, Query& transaction, UserId account, const state::ResetLink& link);
void index_invitation(const Call& call, Query& transaction, const std::string& id, const records::Invitation& stored);

}  // namespace chasqui::api
