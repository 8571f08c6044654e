// The routes by which administrators manage accounts, and read the cluster's health.

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "core/api/groups/leavers.h"
#include "core/api/handlers.h"
#include "core/api/identity/scim_accounts.h"
#include "core/api/issuers.h"
#include "core/api/rows.h"
#include "core/api/users.h"
#include "core/base/check.h"
#include "core/client/mentions.h"
#include "core/gateway/name_text.h"
#include "core/shard/access.h"
#include "core/shard/embedded.h"

namespace chasqui::api {
namespace {

constexpr std::int64_t reset_link_ms = std::int64_t{24} * 3'600'000;

state::ResetLink new_reset_link(const Call& call, const std::string& secret, std::int64_t valid_ms) {
  CHASQUI_ASSERT(secret.size() >= 16 && valid_ms > 0, "a reset link has a secret of 128 bits and a lifetime");
  state::ResetLink link;
  link.set_secret_hash(secret_hash(secret));
  link.set_expires_ms(call.now().wall.ms + valid_ms);
  link.set_issued_by(call.caller.row.handle());
  return link;
}

// Keeps the last administrator from locking everyone out by mistake.
Task<StoredAccount> resolve_other_user(Call& call, const std::string& name) {
  StoredAccount account = co_await resolve_user(call, name);
  if (account.id == call.caller.id)
    co_await call.fail(client::FAILED_PRECONDITION,
                       "you cannot do this to your own account: ask another administrator");
  co_return account;
}

// An account that was deleted below feature level 9 may still be a member of groups.
Task<bool> complete_old_deletion(Call& call, const std::string& name) {
  const UserId user = co_await resolve_id(call, name);
  const ShardId home = shard_of(user, call.shards());
  const StoredAccount account = co_await find_account(call, user);
  const bool has_existed = name.find(':') == std::string::npos;  // a handle proves it, but an ID does not
  if (account.id || !has_existed) co_return false;
  const std::string tombstone = co_await get_row(call, shard::deleted_key(home, user));
  if (!tombstone.empty()) co_return false;
  records::Record record;
  record.set_was_suspended(false);
  Query query = write_record(shard::deleted_key(home, user), record.SerializeAsString());
  record.mutable_pending();
  add_write(query, shard::pending_key(home, user, ""), record.SerializeAsString());
  add_audit(call, query, "user.delete", client::fold_handle(gateway::without_blanks_around(name)));
  co_await call.ask(std::move(query));
  co_return true;
}

std::string handle_start(const ListUsersRequest& request) {
  return client::fold_handle(gateway::without_blanks_around(request.q()));
}

std::string flag_prefix(shard::Flag flag, const ListUsersRequest& request) {
  return shard::record_key(ShardId(), Table::Flags, static_cast<char>(flag) + handle_start(request));
}

std::string user_list_prefix(const ListUsersRequest& request) {
  if (!request.has_filter()) return keys::handle(ShardId(), handle_start(request));
  return flag_prefix(request.filter() == ListUsersRequest::BOTS ? shard::Flag::Bot : shard::Flag::Suspended, request);
}

Task<> describe_devices(Call& call, const StoredAccount& account, Account& out) {
  const DeviceMap devices = co_await get_devices(call, account);
  Authorities authorities;
  for (const auto& [id, row] : devices) {
    if (shard::ends_with_issuer(row)) authorities.add(row.issuer());
  }
  co_await authorities.read(call);
  if (account.row.security().is_bot()) out.set_has_admin_token(false);
  for (const auto& [id, row] : devices) {
    if (shard::is_dead_link(row, account.row, call.now().wall.ms)) continue;
    if (shard::is_embedded_login(row) && row.expires_ms() <= call.now().wall.ms) continue;
    Device& device = *out.add_devices();
    device.set_id(id);
    device.set_name(row.name());
    device.set_created_ms(row.created_ms());
    device.set_last_seen_ms(row.last_seen_ms());
    *device.mutable_scopes() = row.scopes();
    if (!row.network().empty()) device.set_network(row.network());
    if (!row.hook_conversation().empty()) device.set_hook_conversation(row.hook_conversation());
    if (row.has_issuer()) describe_device_issuer(account, row, *device.mutable_issuer());
    if (shard::is_link(row)) device.set_link_expires_ms(row.link_expires_ms());
    if (shard::has_scope(row, shard::embed_scope)) out.set_is_confined(shard::is_confined(account.row));
    if (!shard::ends_with_issuer(row)) continue;
    if (authorities.have_ended(row.issuer())) device.set_has_ended(true);
    if (!device.has_ended() && shard::has_scope(row, shard::admin_scope)) out.set_has_admin_token(true);
  }
}

// People with the role, and bots with a valid token that has the scope. The list continues past other bots.
Task<> list_administrators(Call& call, const ListUsersRequest& request, AccountPage& response) {
  constexpr int pages_max = 16;
  std::string cursor = request.cursor();
  for (int pages = 0; pages < pages_max; ++pages) {
    const std::uint32_t limit = request.limit() - static_cast<std::uint32_t>(response.items_size());
    Listing people = co_await list_rows(call, flag_prefix(shard::Flag::Admin, request), cursor, limit);
    Listing bots = co_await list_rows(call, flag_prefix(shard::Flag::Bot, request), cursor, limit);
    const Listing both = merge_listings(std::move(people), std::move(bots), limit);
    const std::vector<StoredAccount> accounts = co_await accounts_of(call, both, false);
    for (const StoredAccount& account : accounts) {
      Account item;
      describe_account(account, item);
      if (item.is_bot()) co_await describe_devices(call, account, item);
      item.clear_devices();
      if (item.is_admin() || item.has_admin_token()) *response.add_items() = std::move(item);
    }
    cursor = both.next_cursor;
    if (cursor.empty() || static_cast<std::uint32_t>(response.items_size()) == request.limit()) break;
  }
  if (!cursor.empty()) response.set_next_cursor(cursor);
}

}  // namespace

Task<> list_users(Call& call, const ListUsersRequest& request, AccountPage& response) {
  if (request.has_filter() && request.filter() == ListUsersRequest::ADMINS) {
    co_await list_administrators(call, request, response);
    co_return;
  }
  const std::string prefix = user_list_prefix(request);
  // The index of names omits embedded accounts.
  const bool by_name = call.policy().directory && !request.has_filter() &&
                       !handle_start(request).starts_with(shard::embedded_handle_prefix);
  Task<AccountListing> listing = by_name ? search_accounts(call, request.q(), request.cursor(), request.limit())
                                         : list_accounts(call, prefix, request.cursor(), request.limit());
  const AccountListing page = co_await listing;
  for (const StoredAccount& account : page.accounts) describe_account(account, *response.add_items());
  if (!page.next_cursor.empty()) response.set_next_cursor(page.next_cursor);
}

Task<> create_user(Call& call, const CreateUserRequest& request, CreatedUser& response) {
  const std::string secret = call.random().bytes(16);
  state::Security security;
  security.set_is_admin(request.is_admin());
  if (call.policy().password_login) *security.mutable_reset_link() = new_reset_link(call, secret, 7 * reset_link_ms);
  const StoredAccount account = co_await create_account(call, request.handle(), request.name(), security);
  describe_account(account, *response.mutable_account());
  if (security.has_reset_link())
    make_link(call, "reset", shard::big_endian_64(account.id.value()) + secret, security.reset_link().expires_ms(),
              *response.mutable_link());
}

Task<> get_user(Call& call, const UserRequest& request, Account& response) {
  const StoredAccount account = co_await resolve_user(call, request.user());
  describe_account(account, response);
  co_await describe_devices(call, account, response);
  if (account.row.security().has_scim()) describe_scim_assignment(account, *response.mutable_scim());
  if (!account.row.security().has_webhook()) co_return;
  const state::Webhook& stored = account.row.security().webhook();
  Webhook& webhook = *response.mutable_webhook();
  webhook.set_url(stored.url());
  if (stored.has_issuer()) describe_issuer(stored.issuer(), *webhook.mutable_issuer());
  if (stored.is_disabled()) webhook.set_is_disabled(true);
  if (stored.last_success_ms() != 0) webhook.set_last_success_ms(stored.last_success_ms());
  if (stored.last_error().empty()) co_return;
  webhook.set_last_error(stored.last_error());
  webhook.set_last_error_ms(stored.last_error_ms());
}

Task<> delete_user(Call& call, const UserRequest& request, Empty&) {
  const bool was_incomplete = co_await complete_old_deletion(call, request.user());
  if (was_incomplete) co_return;
  const StoredAccount account = co_await resolve_other_user(call, request.user());
  AccountEdit edit(call, account, "user.delete");
  edit->set_delete_account(true);
  co_await call.ask(edit.query);
  co_await await_leaver_flags(call, account.id);
}

Task<> suspend_user(Call& call, const SuspendRequest& request, Empty&) {
  const StoredAccount account = co_await resolve_other_user(call, request.user());
  AccountEdit edit(call, account, "user.suspend", request.reason());
  edit->set_set_suspended(true);
  co_await call.ask(edit.query);
  co_await await_leaver_flags(call, account.id);
}

Task<> restore_user(Call& call, const UserRequest& request, Empty&) {
  const StoredAccount account = co_await resolve_other_user(call, request.user());
  AccountEdit edit(call, account, "user.restore");
  edit->set_set_suspended(false);
  co_await call.ask(edit.query);
}

Task<> set_admin(Call& call, const SetAdminRequest& request, Empty&) {
  const StoredAccount account = co_await resolve_other_user(call, request.user());
  AccountEdit edit(call, account, "user.role", request.is_admin() ? "administrator" : "user");
  edit->set_set_admin(request.is_admin());
  co_await call.ask(edit.query);
}

Task<> issue_reset(Call& call, const UserRequest& request, Link& response) {
  const std::string secret = call.random().bytes(16);
  if (!call.policy().password_login) co_await call.fail(shard::passwords_disabled());
  const StoredAccount account = co_await resolve_user(call, request.user());
  AccountEdit edit(call, account, "password_reset.issue");
  *edit->mutable_issue_reset() = new_reset_link(call, secret, reset_link_ms);
  index_reset_link(call, edit.query, account.id, edit->issue_reset());
  make_link(call, "reset", shard::big_endian_64(account.id.value()) + secret, edit->issue_reset().expires_ms(),
            response);
  co_await call.ask(edit.query);
}

Task<> remove_totp(Call& call, const UserRequest& request, Empty&) {
  const StoredAccount account = co_await resolve_user(call, request.user());
  AccountEdit edit(call, account, "totp.remove");
  edit->set_remove_totp(true);
  co_await call.ask(edit.query);
}

Task<> revoke_device(Call& call, const DeviceRequest& request, Empty&) {
  const StoredAccount account = co_await resolve_user(call, request.user());
  AccountEdit edit(call, account, "device.revoke", absl::StrCat("device ", request.device()));
  edit->set_revoke_device(request.device());
  co_await call.ask(edit.query);
}

Task<> get_health(Call& call, const Empty&, Health& response) {
  ExternalRequest work;
  work.mutable_health();
  const ExternalResponse done = co_await external(call, work);
  response = done.health();
}

}  // namespace chasqui::api
