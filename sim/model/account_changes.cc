// The model of log.AccountChange: roles, suspension, password resets and bots.
#include "sim/model/accounts.h"

#include "core/base/levels.h"

namespace chasqui::sim {
namespace {

bool suits(const log::AccountChange& change, const AccountsModel::Account& account) {
  const state::Security& security = account.security;
  if (security.application() != 0 && (change.set_admin() || !change.set_identity().empty() || change.has_issue_reset()))
    return false;
  if (change.has_set_webhook()) return security.is_bot();
  if (change.has_add_token()) {
    return security.is_bot() && !security.is_suspended() && account.logged_in().size() < AccountsModel::devices_max;
  }
  if (change.has_issue_reset()) {
    const bool has_only_sso = !security.identity().empty() && account.credential == "!";
    return !security.is_bot() && !security.is_suspended() && !has_only_sso;
  }
  return !security.is_bot() || (!change.set_admin() && !change.has_set_identity());
}

// log.proto: an application "can neither restore nor delete what an administrator has suspended."
client::Code refusal_for_application(const log::AccountChange& change, const state::Security& security,
                                     std::uint32_t level) {
  const bool confines = change.has_set_confined() || change.least_mode() == state::MODE_CONFINED;
  if (level < 17 && (confines || change.by_application() || change.has_revoke_all())) return client::UNAVAILABLE;
  if (!change.by_application()) return client::OK;
  if (security.application() == 0 || security.application() != change.actor().user()) return client::PERMISSION_DENIED;
  if (!security.is_suspended() || security.is_suspended_by_application() || change.set_suspended()) return client::OK;
  return change.has_set_suspended() || change.has_delete_account() ? client::PERMISSION_DENIED : client::OK;
}

}  // namespace

void AccountsModel::revoke_all(UserId user, std::uint32_t level) {
  for (auto& [id, device] : accounts_.at(user).devices) revoke(user, device, level);
  accounts_.at(user).security.clear_reset_link();
}

void AccountsModel::erase(UserId user, bool leaves_groups, std::uint32_t level) {
  revoke_all(user, level);
  if (leaves_groups) departed_[user] = accounts_.at(user).security.is_suspended();
  accounts_.erase(user);  // the handle stays taken
}

client::Code AccountsModel::redeem(UserId user, const log::AccountChange::RedeemReset& reset, LogTime now,
                                   std::uint32_t level) {
  Account& account = accounts_.at(user);
  const state::ResetLink& link = account.security.reset_link();
  if (link.secret_hash() != reset.secret_hash() || link.expires_ms() <= now.ms) return client::PERMISSION_DENIED;
  if (account.credential != "!" || !account.devices.empty()) {  // a first password is not shown as a reset
    account.security.set_reset_ms(now.ms);
    account.security.set_reset_by(link.issued_by());
  }
  account.credential = reset.credential();
  revoke_all(user, level);
  return client::OK;
}

// log.proto: "Suspends the account if it becomes inactive. If it becomes active, only SCIM's own suspension ends."
client::Code AccountsModel::set_scim(UserId user, const log::AccountChange::SetScim& change, std::uint32_t level) {
  if (level < levels::organizations) return client::UNAVAILABLE;
  Account& account = accounts_.at(user);
  state::Security& security = account.security;
  if (change.scim().bot() == 0) {
    security.clear_scim();
    return client::OK;
  }
  if (security.is_bot() || security.application() != 0) return client::FAILED_PRECONDITION;
  if (change.has_name()) account.profile.name = change.name();
  const bool is_active = !change.scim().is_inactive() && !change.scim().is_deleted();
  bool is_own = security.scim().owns_suspension();
  if (is_active && is_own) security.set_is_suspended(false);
  if (!is_active && !security.is_suspended()) {
    security.set_is_suspended(true);
    revoke_all(user, level);
    is_own = true;
  }
  *security.mutable_scim() = change.scim();
  security.mutable_scim()->set_is_inactive(!is_active);
  security.mutable_scim()->set_owns_suspension(is_own && !is_active);
  return client::OK;
}

client::Code AccountsModel::apply(const log::AccountChange& change, const LoggedEntry& entry, std::uint32_t level) {
  const UserId user(change.user());
  if (change.has_create()) {
    const log::AccountChange::Create& create = change.create();
    if (const state::Security& wanted = create.security(); wanted.application() != 0) {
      if (level < levels::organizations) return client::UNAVAILABLE;
      if (wanted.is_admin() || wanted.is_bot() || !wanted.identity().empty() || wanted.has_reset_link())
        return client::FAILED_PRECONDITION;
    }
    if (create.security().has_scim() && level < levels::organizations) return client::UNAVAILABLE;
    if (accounts_.contains(user) || !handles_.emplace(create.handle(), user).second) return client::ALREADY_EXISTS;
    accounts_[user] = {create.handle(), "!", entry.time, {}, {}, {create.name(), {}}, create.security()};
    if (level < 11 || !change.has_actor()) return client::OK;
    state::Security& security = accounts_.at(user).security;
    if (security.has_reset_link()) *security.mutable_reset_link()->mutable_issuer() = change.actor();
    if (!security.identity().empty()) *security.mutable_identity_issuer() = change.actor();
    return client::OK;
  }
  if (!accounts_.contains(user)) return client::NOT_FOUND;
  if (const client::Code code = refusal_for_application(change, accounts_.at(user).security, level); code != client::OK)
    return code;
  if (change.has_delete_account()) {
    erase(user, true, level);
    return client::OK;
  }
  Account& account = accounts_.at(user);
  const bool administered = account.administers();
  const client::Code code = edit(change, entry.time, level);
  if (code == client::OK && level >= 17 && change.has_add_token() &&
      change.least_mode() > account.security.application_mode())
    account.security.set_application_mode(change.least_mode());
  if (administered && !account.administers()) ++account.terms_ended;
  if (!administered && account.administers() && level >= 11) account.security.set_admin_term(entry.index.value());
  return code;
}

client::Code AccountsModel::edit(const log::AccountChange& change, LogTime now, std::uint32_t level) {
  const UserId user(change.user());
  Account& account = accounts_.at(user);
  if (!suits(change, account)) return client::FAILED_PRECONDITION;
  if (level < 11 && (change.has_keep() || change.has_revoke_reset() || change.has_unlink_identity_from()))
    return client::UNAVAILABLE;
  const state::Issuer* actor = level >= 11 && change.has_actor() ? &change.actor() : nullptr;
  if (change.has_redeem_reset()) return redeem(user, change.redeem_reset(), now, level);
  if (change.has_add_token()) return add_token(user, change.add_token(), actor, now);
  if (change.has_revoke_device()) return revoke_device(user, DeviceId(change.revoke_device()), actor, level);
  if (change.has_keep()) return keep(user, change.keep(), actor);
  if (change.has_unlink_identity_from()) return unlink_identity(user, DeviceId(change.unlink_identity_from()), level);
  if (change.has_set_scim()) return set_scim(user, change.set_scim(), level);
  if (change.has_set_suspended()) {
    if (!change.set_suspended() && account.security.scim().is_inactive()) return client::FAILED_PRECONDITION;
    const bool is_own = !account.security.is_suspended() || account.security.is_suspended_by_application();
    account.security.set_is_suspended_by_application(change.set_suspended() && change.by_application() && is_own);
    account.security.set_is_suspended(change.set_suspended());
    if (account.security.has_scim()) account.security.mutable_scim()->clear_owns_suspension();
  }
  if (change.has_set_confined()) {
    if (!account.security.is_bot()) return client::FAILED_PRECONDITION;
    account.security.set_application_mode(change.set_confined() ? state::MODE_CONFINED : state::MODE_OPEN);
  }
  if (change.set_suspended() || change.has_revoke_all()) revoke_all(user, level);
  if (change.has_set_admin()) account.security.set_is_admin(change.set_admin());
  if (change.has_set_identity() && change.set_identity() != account.security.identity()) {
    if (!account.security.identity().empty()) revoke_all(user, level);
    account.security.clear_reset_link();
    account.security.set_identity(change.set_identity());
    account.security.clear_identity_issuer();
    if (actor != nullptr && !change.set_identity().empty()) *account.security.mutable_identity_issuer() = *actor;
  }
  if ((change.has_move_identity() || change.has_set_name()) && level < levels::grants) return client::UNAVAILABLE;
  if (change.has_move_identity()) {
    if (change.move_identity().from() != account.security.identity()) return client::ABORTED;
    account.security.set_identity(change.move_identity().to());
  }
  if (change.has_set_name()) account.profile.name = change.set_name();
  if (change.has_revoke_reset()) account.security.clear_reset_link();
  if (change.has_issue_reset()) {
    *account.security.mutable_reset_link() = change.issue_reset();
    if (actor != nullptr) *account.security.mutable_reset_link()->mutable_issuer() = *actor;
  }
  if (change.has_set_webhook() || (change.set_suspended() && level >= 11)) account.security.clear_webhook();
  if (!change.set_webhook().url().empty()) {
    *account.security.mutable_webhook() = change.set_webhook();
    if (actor != nullptr) *account.security.mutable_webhook()->mutable_issuer() = *actor;
  }
  return client::OK;
}

}  // namespace chasqui::sim
