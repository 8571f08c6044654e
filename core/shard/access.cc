#include "core/shard/access.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "core/base/digest.h"
#include "core/base/levels.h"
#include "core/base/text.h"
#include "core/shard/devices.h"

namespace chasqui::shard {

Refused refused_for(client::ErrorDetails::Reason reason, client::Code code, std::string message) {
  client::ErrorDetails details;
  details.set_reason(reason);
  return {code, std::move(message), OutboxSeq(), Seq(), details.SerializeAsString()};
}

Refused account_suspended() {
  return refused_for(client::ErrorDetails::SUSPENDED, client::PERMISSION_DENIED,
                     "this account is suspended: an administrator must restore it first");
}

Refused account_deleted() {
  return refused_for(client::ErrorDetails::ACCOUNT_DELETED, client::NOT_FOUND, "this user's account has been deleted");
}

Refused passwords_disabled() {
  return refused_for(client::ErrorDetails::PASSWORD_LOGIN_DISABLED, client::PERMISSION_DENIED,
                     "passwords are disabled on this server: use single sign-on");
}

Refused reset_link_invalid() {
  return refused_for(
      client::ErrorDetails::LINK_INVALID, client::PERMISSION_DENIED,
      "this password reset link is incomplete, expired or already used: ask an administrator for a new one");
}

Refused device_link_invalid() {
  return refused_for(client::ErrorDetails::LINK_INVALID, client::UNAUTHENTICATED,
                     "this device link is no longer valid: create a new one on your other device");
}

Refused token_ended(const state::Device& device) {
  if (is_embedded_login(device)) {  // with this reason, clients keep their data and log in again
    return refused_for(client::ErrorDetails::LOGIN_EXPIRED, client::UNAUTHENTICATED,
                       "this login ended with the application's token: get a new login from the application");
  }
  return {client::UNAUTHENTICATED,
          "this token ended when its issuer lost administrative access: ask an administrator to keep or replace it",
          {}};
}

std::uint64_t credential_hash(std::string_view credential) {
  return xxh3_64(credential) | 1;
}

bool has_password(const state::Account& account) {
  return account.credential().size() > 1;  // an account without a password has "!"
}

std::optional<Refused> refuse_login(const state::Account& account, std::uint64_t verified_credential,
                                    std::uint32_t level) {
  if (level < levels::administration) return std::nullopt;
  if (account.security().is_suspended()) return account_suspended();
  if (verified_credential == 0 || verified_credential == credential_hash(account.credential())) return std::nullopt;
  return Refused{client::UNAUTHENTICATED, "the password has just been changed: use the new password", {}};
}

std::int64_t login_time_ms(const state::Device& device) {
  return device.login_ms() != 0 ? device.login_ms() : device.created_ms();
}

std::int64_t login_expiry_ms(const state::Device& device, std::uint64_t max_age_s) {
  if (is_link(device)) return device.link_expires_ms();
  if (max_age_s == 0 || !device.scopes().empty()) return device.expires_ms();
  const std::int64_t too_old_ms = login_time_ms(device) + static_cast<std::int64_t>(max_age_s) * 1'000;
  return is_embedded_login(device) ? std::min(device.expires_ms(), too_old_ms) : too_old_ms;
}

std::int64_t push_expiry_ms(const state::Device& device, std::uint64_t max_age_s) {
  return login_expiry_ms(device, max_age_s) + std::int64_t{device.push_after_expiry_s()} * 1'000;
}

bool is_link(const state::Device& device) {
  return device.link_expires_ms() != 0;
}

bool is_dead_link(const state::Device& device, const state::Account& account, std::int64_t now_ms) {
  return is_link(device) &&
         (device.link_expires_ms() <= now_ms || !stands(account, DeviceId(device.issuer().device())));
}

AccountKind account_kind(const state::Account& account) {
  if (account.security().is_bot()) return AccountKind::Bot;
  if (is_embedded(account)) return AccountKind::Embedded;
  return is_acting_admin(account.security()) ? AccountKind::Administrator : AccountKind::Person;
}

bool lacks_totp(const state::Device& device, const state::Account& account, const AccountPolicy& policy,
                bool to_administer) {
  using enum AccountPolicy::RequireTotp;
  const bool is_required = policy.require_totp == Everyone || (policy.require_totp == Administrators && to_administer);
  const bool uses_password =
      policy.password_login && has_password(account) && device.login() != state::Issuer::IDENTITY;
  return is_required && uses_password && !account.security().totp().is_confirmed();
}

std::optional<Refused> refuse_token(const state::Device& device, const state::Account& account, const TokenUse& use,
                                    const AccountPolicy& policy, WallTime now) {
  const std::string_view scope = use.scope;
  if (is_dead_link(device, account, now.ms)) return device_link_invalid();
  if (is_link(device) && !use.accepts_link) {
    return refused_for(client::ErrorDetails::LINK_INVALID, client::UNAUTHENTICATED,
                       "a device link is not a token: log in a new device with it");
  }
  const std::int64_t expiry_ms =
      (use.lasts_like_pushes ? push_expiry_ms : login_expiry_ms)(device, policy.max_login_age_s);
  if (expiry_ms != 0 && expiry_ms <= now.ms) {
    return refused_for(client::ErrorDetails::LOGIN_EXPIRED, client::UNAUTHENTICATED,
                       "this login has expired: log in again");
  }
  const bool to_administer = scope == admin_scope && account.security().is_admin();
  if (!use.precedes_totp && lacks_totp(device, account, policy, to_administer)) {
    return refused_for(client::ErrorDetails::TOTP_SETUP_REQUIRED, client::PERMISSION_DENIED,
                       "this server requires two-factor authentication: set it up for your account first");
  }
  if (device.scopes().empty() || std::ranges::count(device.scopes(), scope) > 0) return std::nullopt;
  return refused_for(client::ErrorDetails::MISSING_SCOPE, client::PERMISSION_DENIED,
                     scope.empty()
                         ? "a bot's token is not valid here: use a person's login"
                         : absl::StrCat("this token lacks the scope ", text(scope), ": create a token that has it"));
}

bool has_scope(const state::Device& device, std::string_view scope) {
  return std::ranges::count(device.scopes(), scope) > 0;
}

bool is_privileged_scope(std::string_view scope) {
  return scope == admin_scope || scope == embed_scope || scope == guests_scope || scope == scim_scope;
}

bool ends_with_issuer(const state::Device& device) {
  return std::ranges::any_of(device.scopes(), is_privileged_scope) || is_embedded_login(device);
}

bool is_acting_admin(const state::Security& security) {
  return security.is_admin() && !security.is_suspended();
}

bool holds(const state::Authority& authority, const state::Account& account) {
  if (authority.token() != 0) return stands(account, DeviceId(authority.token()));
  return is_acting_admin(account.security()) && account.security().admin_term() == authority.admin_term();
}

void keep_grant(state::Issuer& issuer, const state::Issuer& keeper) {
  *issuer.mutable_authorities() = keeper.authorities();
  issuer.set_is_kept(true);
  issuer.set_kept_by(keeper.handle());
}

bool has_active_webhook(const state::Account& account) {
  return account.security().has_webhook() && !account.security().is_suspended();
}

bool polls_for_events(const state::Account& account) {
  const state::Security& security = account.security();
  return security.is_bot() && !security.has_webhook() && !security.is_suspended();
}

bool queues_events(const state::Account& account, std::uint32_t level) {
  return has_active_webhook(account) || (level >= levels::organizations && polls_for_events(account));
}

}  // namespace chasqui::shard
