#include "core/api/users.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "core/api/handles.h"
#include "core/api/issuers.h"
#include "core/api/rows.h"
#include "core/api/ties.h"
#include "core/api/word_spellings.h"
#include "core/base/check.h"
#include "core/gateway/content.h"
#include "core/gateway/name_text.h"
#include "core/gateway/profile_content.h"
#include "core/shard/access.h"
#include "core/shard/search_words.h"

namespace chasqui::api {
namespace {

// Keeps people from enumerating handles. Only unknown ones count, since a script names its recipient in every request.
Task<> charge_lookup(Call& call, bool is_known) {
  if (!call.caller.id) co_return;
  gateway::RequestRates& rates = call.context.request_rates;
  const gateway::Requester requester = call.requester();
  co_await call.enforce(rates.take_lookup(call.now().mono, requester));
  if (is_known) rates.refund_lookup(requester);
}

// `mentions` gets the users whom events name, and `users` all others.
void collect_users(google::protobuf::Message& root, std::vector<User*>& users, std::vector<User*>& mentions) {
  for (std::vector<std::pair<google::protobuf::Message*, std::vector<User*>*>> open{{&root, &users}}; !open.empty();) {
    const auto [message, list] = open.back();
    open.pop_back();
    if (message->GetDescriptor() == User::descriptor()) list->push_back(static_cast<User*>(message));
    const auto& reflection = *message->GetReflection();
    std::vector<const google::protobuf::FieldDescriptor*> fields;
    reflection.ListFields(*message, &fields);
    for (const auto* field : fields) {
      if (field->message_type() == nullptr) continue;
      const bool is_mention =
          message->GetDescriptor() == Event::descriptor() &&
          (field->number() == Event::kUsersFieldNumber || field->number() == Event::kInvitedFieldNumber);
      std::vector<User*>* target = is_mention ? &mentions : list;
      if (!field->is_repeated()) open.emplace_back(reflection.MutableMessage(message, field), target);
      for (int i = 0; field->is_repeated() && i < reflection.FieldSize(*message, field); ++i)
        open.emplace_back(reflection.MutableRepeatedMessage(message, field, i), target);
    }
  }
}

// An event can mention, invite or ban any ID, so a confined guest could otherwise look anybody up.
Task<> drop_hidden_mentions(Call& call, std::vector<User*>& mentions) {
  std::set<UserId> distinct;
  for (const User* mention : mentions) distinct.emplace(mention->id());
  std::vector<UserId> named(distinct.begin(), distinct.end());
  const std::vector<UserId> hidden =
      co_await find_outsiders(call, std::move(named), confinement::Tie::Past, call.now().mono);
  std::erase_if(mentions, [&](const User* user) { return std::ranges::binary_search(hidden, UserId(user->id())); });
}

}  // namespace

std::string account_key(const Call& call, UserId user) {
  return keys::account(shard_of(user, call.shards()), user);
}

std::string handle_key(const Call& call, const std::string& handle) {
  return keys::handle(shard_of_handle(handle, call.shards()), handle);
}

Task<StoredAccount> find_account(Call& call, UserId user) {
  const std::string row = co_await get_row(call, account_key(call, user));
  StoredAccount account{row.empty() ? UserId() : user, decode<state::Account>(row)};
  co_return account;
}

Task<DeviceMap> get_devices(Call& call, const StoredAccount& account) {
  std::vector<std::string> wanted;
  for (const std::uint32_t id : account.row.devices())
    wanted.push_back(keys::device(shard_of(account.id, call.shards()), account.id, DeviceId(id)));
  const RowMap rows = co_await get_rows(call, wanted);
  DeviceMap devices;
  for (const auto& [key, value] : rows)
    devices[static_cast<std::uint32_t>(keys::parse(key).value_or(keys::Parsed()).number)] =
        decode<state::Device>(value);
  co_return devices;
}

UserId user_in_id_reference(const std::string& name) {
  std::uint64_t id = 0;
  const bool is_reference = name.starts_with("id:") && absl::SimpleAtoi(name.substr(3), &id) && is_valid(UserId(id));
  return is_reference ? UserId(id) : UserId();
}

namespace {

Task<> refuse_unknown_handle(Call& call, const std::string& name) {
  const std::string handle = gateway::fold_handle(gateway::without_blanks_around(name), call.limits()).value_or("");
  co_await call.fail(client::NOT_FOUND, "no user has the handle " + handle + ": check the spelling");
}

Task<> refuse_hidden_user(Call& call, UserId user) {
  const bool is_hidden = co_await is_hidden_from_caller(call, user);
  if (is_hidden) co_await call.fail(client::NOT_FOUND, "that user does not exist or has been deleted");
}

bool is_handle(const std::string& name) {
  return name.find(':') == std::string::npos;
}

// A request can name many users, so an error quotes the invalid name.
Task<> refuse_invalid_user(Call& call, const std::string& name, absl::string_view rule) {
  constexpr std::size_t quoted_bytes_max = 100;
  std::string quoted = name.substr(0, quoted_bytes_max);
  while (!gateway::is_utf8(quoted)) quoted.pop_back();
  const std::string message = absl::StrCat("invalid user \"", quoted, quoted == name ? "" : "...", "\": ", rule);
  co_await call.invalid(message);
}

// A handle's user may have only a reservation.
Task<UserId> named_user(Call& call, const std::string& name) {
  const std::string trimmed(gateway::without_blanks_around(name));
  if (trimmed.starts_with("id:")) {
    const UserId id = user_in_id_reference(trimmed);
    if (!id) co_await refuse_invalid_user(call, trimmed, "\"id:\" must be followed by a decimal user ID");
    co_await refuse_hidden_user(call, id);
    co_return id;
  }
  const absl::StatusOr<std::string> handle = gateway::fold_handle(trimmed, call.limits());
  if (!handle.ok()) co_await refuse_invalid_user(call, trimmed, handle.status().message());
  const std::string row = co_await get_row(call, handle_key(call, *handle));
  const UserId user(decode<state::Handle>(row).user());
  const bool is_hidden = co_await is_hidden_from_caller(call, user);
  const bool is_known = !row.empty() && !is_hidden;
  co_await charge_lookup(call, is_known);
  if (!is_known) co_await refuse_unknown_handle(call, name);
  co_return user;
}

}  // namespace

Task<UserId> resolve_id(Call& call, const std::string& name) {
  const UserId id = co_await named_user(call, name);
  if (!is_handle(name)) co_return id;
  const bool is_owner = co_await has_had_account(call, id);
  if (!is_owner) co_await refuse_unknown_handle(call, name);
  co_return id;
}

Task<StoredAccount> resolve_user(Call& call, const std::string& name) {
  const UserId id = co_await named_user(call, name);
  StoredAccount account = co_await find_account(call, id);
  if (account.id) co_return account;
  const std::string tombstone_key = shard::deleted_key(shard_of(id, call.shards()), id);
  const std::string tombstone = co_await get_row(call, tombstone_key);
  // In cell 0, a handle proves it.
  const bool has_existed = !tombstone.empty() || (is_handle(name) && is_in_first_cell(id, call.shards()));
  shard::Refused deleted = shard::account_deleted();
  deleted.message = "the account of " + std::string(gateway::without_blanks_around(name)) + " has been deleted";
  if (has_existed) co_await call.fail(deleted);
  if (is_handle(name)) co_await refuse_unknown_handle(call, name);
  co_await call.fail(client::NOT_FOUND,
                     absl::StrCat("the user id:", id.value(), " does not exist or has been deleted"));
  co_return account;
}

Task<ConversationId> resolve_conversation(Call& call, const std::string& name, UserId self) {
  const auto id = ConversationId::from_hex(absl::AsciiStrToLower(std::string(gateway::without_blanks_around(name))));
  if (id && id->has_direct_member(self)) co_await refuse_hidden_user(call, id->other_than(self));
  if (id) co_return *id;
  if (gateway::without_blanks_around(name).find(' ') != std::string_view::npos)
    co_await call.invalid("a conversation cannot be named by its title: pass a handle or a conversation ID");
  const StoredAccount other = co_await resolve_user(call, name);
  co_return ConversationId::direct(self, other.id);
}

Task<std::vector<StoredAccount>> accounts_of(Call& call, const Listing& listing, bool are_handles) {
  std::vector<UserId> users;
  for (const auto& [name, value] : listing.rows)
    users.emplace_back(are_handles ? decode<state::Handle>(value).user() : decode<records::Record>(value).user());
  return find_accounts(call, std::move(users));
}

Task<std::vector<StoredAccount>> find_accounts(Call& call, std::vector<UserId> users) {
  std::vector<StoredAccount> accounts;
  std::vector<std::string> wanted;
  for (const UserId user : users) {
    accounts.emplace_back().id = user;
    wanted.push_back(account_key(call, user));
  }
  RowMap rows = co_await get_rows(call, wanted);
  for (std::size_t i = 0; i < accounts.size(); ++i) {
    accounts[i].row = decode<state::Account>(rows[wanted[i]]);
    if (accounts[i].row.handle().empty()) accounts[i].id = UserId();
  }
  co_return accounts;
}

Task<AccountListing> list_accounts(Call& call, const std::string& prefix, const std::string& cursor,
                                   std::uint32_t limit) {
  const Listing listing = co_await list_rows(call, prefix, cursor, limit);
  const bool are_handles = prefix.starts_with(keys::handle(ShardId(), ""));
  std::vector<StoredAccount> accounts = co_await accounts_of(call, listing, are_handles);
  std::erase_if(accounts, [](const StoredAccount& account) { return !account.id; });
  AccountListing page{std::move(accounts), listing.next_cursor};
  co_return page;
}

bool matches_query(const std::set<std::string>& words, const std::string& query) {
  const auto matches = [&](const std::string& prefix) { return !WordSpellings(prefix).first_match(words).empty(); };
  return std::ranges::all_of(shard::search_words(query), matches);
}

Task<AccountListing> search_accounts(Call& call, const std::string& query, const std::string& cursor,
                                     std::uint32_t limit) {
  constexpr int reads_max = 16;
  const std::set<std::string> wanted = shard::search_words(query);
  if (gateway::without_blanks_around(query).empty()) {
    AccountListing all = co_await list_accounts(call, keys::handle(ShardId(), ""), cursor, limit);
    co_return all;
  }
  if (wanted.empty()) co_return AccountListing();
  const WordSpellings longest(std::ranges::max(wanted, {}, &std::string::size));
  const std::string prefix = shard::record_key(ShardId(), Table::Names, longest.stem());
  const NameRange endings{longest.seek("").value_or(""), ""};
  const std::string start = co_await decode_cursor(call, cursor);
  std::optional<std::string> position = start;
  AccountListing page;
  const std::uint32_t enough = longest.has_several() ? limit : 1;
  for (int reads = 0; reads < reads_max && position && page.accounts.size() < enough; ++reads) {
    const auto missing = static_cast<std::uint32_t>(limit - page.accounts.size());
    Listing listing = co_await list_range(call, prefix, *position, endings, missing);
    std::erase_if(listing.rows, [&](const auto& row) { return longest.seek(row.first) != row.first; });
    std::vector<StoredAccount> accounts = co_await accounts_of(call, listing, false);
    CHASQUI_ASSERT(accounts.size() == listing.rows.size(), "each row of the index has one account");
    auto row = listing.rows.begin();
    for (StoredAccount& account : accounts) {
      const std::set<std::string> words = shard::indexed_words(account.row);
      // An account with several matching words is listed at the first.
      const bool is_first = (longest.stem() + (row++)->first).starts_with(longest.first_match(words) + '\0');
      if (is_first && matches_query(words, query)) page.accounts.push_back(std::move(account));
    }
    position = listing.next;
    if (!position || position == listing.next_section) continue;
    const std::optional<std::string> ending = longest.seek(position->substr(listing.section.size()));
    position = ending ? listing.section + *ending : listing.next_section;
  }
  if (position) page.next_cursor = encode_cursor(*position);
  CHASQUI_ASSERT(page.accounts.size() <= limit, "a page respects its limit");
  co_return page;
}

Task<> fill_handles(Call& call, google::protobuf::Message& message) {
  std::vector<User*> users;
  std::vector<User*> mentions;
  collect_users(message, users, mentions);
  if (call.confined_to) co_await drop_hidden_mentions(call, mentions);
  users.insert(users.end(), mentions.begin(), mentions.end());
  std::vector<std::string> wanted;
  wanted.reserve(users.size());
  for (const User* user : users) wanted.push_back(account_key(call, UserId(user->id())));
  std::set<ShardId> unreachable;
  RowMap rows = co_await get_rows(call, wanted, true, &unreachable);
  for (std::size_t i = 0; i < users.size(); ++i) {
    const auto account = decode<state::Account>(rows[wanted[i]]);
    if (UserId(users[i]->id()) == server_user) {
      users[i]->set_handle(server_handle);
      continue;
    }
    if (account.handle().empty()) {
      if (!unreachable.contains(shard_of(UserId(users[i]->id()), call.shards()))) users[i]->set_is_deleted(true);
      continue;
    }
    if (account.security().is_suspended()) users[i]->set_is_suspended(true);
    users[i]->set_handle(account.handle());
    users[i]->set_is_bot(account.security().is_bot());
    if (shard::is_embedded(account)) users[i]->set_is_guest(true);
  }
}

void describe_account(const StoredAccount& account, Account& out) {
  const state::Security& security = account.row.security();
  out.set_id(account.id.value());
  out.set_handle(account.row.handle());
  if (!account.row.name().empty()) out.set_name(account.row.name());
  out.set_created_ms(account.row.created_ms());
  out.set_is_admin(security.is_admin());
  out.set_is_bot(security.is_bot());
  out.set_is_suspended(security.is_suspended());
  if (shard::is_embedded(account.row)) out.mutable_application()->set_id(security.application());
  if (security.application_mode() != state::MODE_UNSET) out.set_is_confined(shard::is_confined(account.row));
  out.set_has_password(shard::has_password(account.row));
  out.set_has_sso(!security.identity().empty());
  if (security.has_identity_issuer()) describe_issuer(security.identity_issuer(), *out.mutable_sso_linked_by());
  out.set_has_totp(security.totp().is_confirmed());
  if (security.totp().is_confirmed())
    out.set_recovery_codes_left(static_cast<std::uint32_t>(security.totp().recovery_hashes_size()));
  if (security.reset_ms() != 0) out.set_password_reset_ms(security.reset_ms());
  if (!security.reset_by().empty()) out.set_password_reset_by(security.reset_by());
}

AccountEdit::AccountEdit(const Call& call, UserId user) : query(shard_of(user, call.shards())) {
  (*this)->set_user(user.value());
}

AccountEdit::AccountEdit(Call& call, const StoredAccount& account, const char* action, const std::string& detail)
    : AccountEdit(call, account.id) {
  CHASQUI_ASSERT(account.id, "an audited change names an account");
  add_audit(call, query, action, account.row.handle(), detail);
  *(*this)->mutable_actor() = caller_as_issuer(call);
}

Task<StoredAccount> create_account(Call& call, const std::string& handle, const std::string& name,
                                   const state::Security& security) {
  const absl::StatusOr<std::string> folded =
      gateway::fold_handle(gateway::without_blanks_around(handle), call.limits());
  if (!folded.ok()) co_await call.fail(folded.status());
  const absl::Status is_free = check_unreserved(*folded);
  if (!is_free.ok()) co_await call.fail(is_free);
  client::SetProfile profile;
  profile.set_name(name);
  const absl::Status name_status = gateway::tidy_profile(profile);
  if (!name_status.ok()) co_await call.fail(name_status);
  CHASQUI_ASSERT(!security.is_bot() || (!security.is_admin() && !security.has_reset_link()),
                 "a new bot has neither a role nor a way to get a password");
  for (int round = 0; round < handle_rounds_max; ++round) {
    const UserId user = co_await new_user_id(call, cell_for_new_account(call), *folded);
    const UserId owner = co_await claim_handle(call, *folded, user);
    if (owner) co_await call.fail(client::ALREADY_EXISTS, "the handle " + *folded + " is taken: choose another");
    StoredAccount account{user, {}};
    account.row.set_handle(*folded);
    AccountEdit edit(call, account, security.is_bot() ? "bot.create" : "user.create",
                     security.is_admin() ? "administrator" : "");
    edit->mutable_create()->set_handle(*folded);
    edit->mutable_create()->set_name(profile.name());
    *edit->mutable_create()->mutable_security() = security;
    if (security.has_reset_link()) index_reset_link(call, edit.query, user, security.reset_link());
    const Result result = co_await call.try_ask(edit.query);
    if (result.code() == client::ALREADY_EXISTS && call.cells().has_added()) continue;
    if (!result.ok()) co_await call.fail(result.frame.error());
    StoredAccount created = co_await find_account(call, user);
    co_return created;
  }
  co_await give_up_on_handle(call, *folded);
  co_return StoredAccount();
}

}  // namespace chasqui::api
