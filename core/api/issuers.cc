#include "core/api/issuers.h"

#include <algorithm>
#include <set>
#include <vector>

#include "core/api/rows.h"
#include "core/api/users.h"
#include "core/base/check.h"
#include "core/shard/access.h"

namespace chasqui::api {
namespace {

void index_issued(const Call& call, Query& transaction, shard::IssuedKind kind, const std::string& name,
                  std::int64_t expires_ms) {
  const state::Issuer issuer = caller_as_issuer(call);
  std::set<std::uint64_t> users;
  for (const state::Authority& authority : issuer.authorities()) users.insert(authority.user());
  records::Record record;
  record.set_marker(true);
  record.set_expires_ms(expires_ms);
  for (const std::uint64_t user : users) {
    const std::string key = shard::big_endian_64(user) + static_cast<char>(kind) + name;
    add_write(transaction, shard::record_key(transaction.shard, Table::Issued, key), record.SerializeAsString());
  }
}

}  // namespace

state::Issuer caller_as_issuer(const Call& call) {
  state::Issuer issuer;
  issuer.set_time_ms(call.now().wall.ms);
  if (call.input.is_operator) issuer.set_credential(state::Issuer::ADMIN_SOCKET);
  if (!call.caller.id) return issuer;
  issuer.set_user(call.caller.id.value());
  issuer.set_handle(call.caller.row.handle());
  if (!call.input.token || call.token.secret_hash().empty()) return issuer;  // the route has checked no token
  issuer.set_credential(state::Issuer::DEVICE);
  issuer.set_device(static_cast<std::uint32_t>(call.input.token->device.value()));
  const bool may_administer =
      call.is_bot() ? shard::ends_with_issuer(call.token) : call.caller.row.security().is_admin();
  if (!may_administer) return issuer;
  if (call.is_bot()) *issuer.mutable_authorities() = call.token.issuer().authorities();
  state::Authority& own = *issuer.add_authorities();
  own.set_user(issuer.user());
  call.is_bot() ? own.set_token(issuer.device()) : own.set_admin_term(call.caller.row.security().admin_term());
  CHASQUI_ASSERT(issuer.authorities_size() <= authorities_max, "a longer chain of admin tokens was refused");
  return issuer;
}

void Authorities::add(const state::Issuer& issuer) {
  for (const state::Authority& authority : issuer.authorities()) accounts_[UserId(authority.user())];
}

Task<> Authorities::read(Call& call) {
  std::vector<std::string> wanted;
  wanted.reserve(accounts_.size());
  for (const auto& [user, account] : accounts_) wanted.push_back(account_key(call, user));
  RowMap rows = co_await get_rows(call, wanted);
  for (auto& [user, account] : accounts_) account = decode<state::Account>(rows[account_key(call, user)]);
}

bool Authorities::have_ended(const state::Issuer& issuer) const {
  return !std::ranges::all_of(issuer.authorities(), [&](const state::Authority& authority) {
    const auto account = accounts_.find(UserId(authority.user()));
    CHASQUI_ASSERT(account != accounts_.end(), "an authority is read before it is judged");
    return shard::holds(authority, account->second);
  });
}

Task<bool> has_ended(Call& call, const state::Issuer& issuer) {
  Authorities authorities;
  authorities.add(issuer);
  co_await authorities.read(call);
  co_return authorities.have_ended(issuer);
}

Task<bool> apply_token_issuer(Call& call) {
  Authorities authorities;
  authorities.add(call.token.issuer());
  co_await authorities.read(call);
  if (authorities.have_ended(call.token.issuer())) co_return false;
  const UserId application(call.caller.row.security().application());  // the last authority of a guest's login
  if (application && shard::is_confined(authorities.account(application))) call.confined_to = application;
  co_return true;
}

void describe_issuer(const state::Issuer& issuer, Issuer& out) {
  static_assert(static_cast<int>(Issuer::ADMIN_SOCKET) == static_cast<int>(state::Issuer::ADMIN_SOCKET));
  const bool is_known = Issuer::Credential_IsValid(issuer.credential());
  out.set_credential(is_known ? static_cast<Issuer::Credential>(issuer.credential()) : Issuer::UNKNOWN);
  if (!issuer.handle().empty()) out.set_handle(issuer.handle());
  if (issuer.device() != 0) out.set_device(issuer.device());
  if (issuer.time_ms() != 0) out.set_time_ms(issuer.time_ms());
  if (issuer.is_kept()) out.set_is_kept(true);
  if (!issuer.kept_by().empty()) out.set_kept_by(issuer.kept_by());
}

void describe_device_issuer(const StoredAccount& account, const state::Device& device, Issuer& out) {
  describe_issuer(device.issuer(), out);
  if (!device.scopes().empty() || shard::is_embedded_login(device)) return;
  if (out.credential() != Issuer::ADMIN_SOCKET) out.set_handle(account.row.handle());
  out.set_time_ms(device.created_ms());
}

void index_account_grant(const Call& call, Query& transaction, UserId account) {
  index_issued(call, transaction, shard::IssuedKind::AccountGrant, shard::big_endian_64(account.value()), 0);
}

void index_reset_link(const Call& call, Query& transaction, UserId account, const state::ResetLink& link) {
  index_issued(call, transaction, shard::IssuedKind::ResetLink, shard::big_endian_64(account.value()),
               link.expires_ms());
}

void index_invitation(const Call& call, Query& transaction, const std::string& id, const records::Invitation& stored) {
  index_issued(call, transaction, shard::IssuedKind::Invitation, id, stored.valid_until_ms());
}

}  // namespace chasqui::api
