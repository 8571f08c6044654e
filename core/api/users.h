// Finds the accounts and conversations that a request names.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "core/api/call.h"
#include "core/api/rows.h"
#include "proto/api.pb.h"

namespace chasqui::api {

[[nodiscard]] std::string account_key(const Call& call, UserId user);
[[nodiscard]] std::string handle_key(const Call& call, const std::string& handle);

// The ID is 0 if there is no such account.
Task<StoredAccount> find_account(Call& call, UserId user);
Task<std::vector<StoredAccount>> find_accounts(Call& call, std::vector<UserId> users);
using DeviceMap = std::map<std::uint32_t, state::Device>;
Task<DeviceMap> get_devices(Call& call, const StoredAccount& account);

// The user that "id:123" names; 0 for any other text.
[[nodiscard]] UserId user_in_id_reference(const std::string& name);
// `name` is a handle or "id:123". These fail the call with NOT_FOUND. The first accepts deleted users too.
Task<UserId> resolve_id(Call& call, const std::string& name);
Task<StoredAccount> resolve_user(Call& call, const std::string& name);

// `name` is a conversation ID, or the other user of a direct conversation with `self`.
Task<ConversationId> resolve_conversation(Call& call, const std::string& name, UserId self);

// One account for each row, in order. Its ID is 0 if it has been deleted. The rows are handles or name a user.
Task<std::vector<StoredAccount>> accounts_of(Call& call, const Listing& listing, bool are_handles);

struct AccountListing {
  std::vector<StoredAccount> accounts;
  std::string next_cursor;
};
// A page of the accounts that the rows under `prefix` name: handles, or records of the Flags table.
Task<AccountListing> list_accounts(Call& call, const std::string& prefix, const std::string& cursor,
                                   std::uint32_t limit);
// Whether `words` has, for each word of `query`, a word that starts with it.
[[nodiscard]] bool matches_query(const std::set<std::string>& words, const std::string& query);
// A page of the accounts whose indexed words match `query`. It does not depend on the caller.
Task<AccountListing> search_accounts(Call& call, const std::string& query, const std::string& cursor,
                                     std::uint32_t limit);

// Completes every User in `message` whose account is reachable.
Task<> fill_handles(Call& call, google::protobuf::Message& message);

void describe_account(const StoredAccount& account, Account& out);

// A transaction that changes an account.
struct AccountEdit {
  AccountEdit(const Call& call, UserId user);
  // With an audit entry, and with the caller as the issuer of the grant that the change creates.
  AccountEdit(Call& call, const StoredAccount& account, const char* action, const std::string& detail = {});

  log::AccountChange* operator->() { return query.body.mutable_command()->mutable_transaction()->mutable_account(); }

  Query query;
};

Task<StoredAccount> create_account(Call& call, const std::string& handle, const std::string& name,
                                   const state::Security& security);

}  // namespace chasqui::api
