// The rules for listing, keeping and revoking grants (docs/operating/access.md).
#include <algorithm>
#include <string>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "sim/spec/accounts.h"
#include "sim/spec/rules/rules.h"

namespace chasqui::sim::spec {
namespace {

struct Grant {
  api::Grant shown;
  Account* account = nullptr;  // null for an invitation
  Issuer* issuer = nullptr;    // null if the account's owner has issued it
  std::uint32_t device = 0;
};

class GrantList {
 public:
  explicit GrantList(State& state) : state_(state) {}

  void add_invitations() {
    for (Invitation& invitation : state_.invitations) {
      if (!invitation.is_open(state_.now_ms)) continue;
      api::Grant& shown = add(api::Grant::INVITATION, {{}, nullptr, &invitation.issuer}, true);
      shown.set_id("invitation." + hex(invitation.shown.id()));
      shown.set_name(invitation.shown.note());
      shown.set_expires_ms(invitation.shown.expires_ms());
      shown.set_uses_left(invitation.shown.max_uses() - invitation.shown.uses());
    }
  }

  void add_account(Account& account) {
    if (account.is_deleted) return;
    if (!account.password.empty() && state_.policy.password_login)
      add(api::Grant::PASSWORD, {{}, &account}).mutable_issuer()->set_credential(api::Issuer::PASSWORD);
    if (!account.identity.empty())
      add(api::Grant::IDENTITY, {{}, &account, &account.identity_issuer}).set_name(state_.policy.sso_name);
    if (account.webhook.has_url())
      add(api::Grant::OUTGOING_WEBHOOK, {{}, &account, &account.webhook_issuer}).set_name("https://hooks.example");
    if (account.reset_link.expires_ms > state_.now_ms) {
      api::Grant& shown = add(api::Grant::RESET_LINK, {{}, &account, &account.reset_link.issuer}, true);
      shown.set_expires_ms(account.reset_link.expires_ms);
      shown.set_uses_left(1);
    }
    for (auto& [id, login] : account.logins) {
      if (!login.is_out && !has_expired(state_, login)) add_device(account, login);
      if (!login.is_out && login.push) add_subscription(account, login);
    }
  }

  std::vector<Grant> all;

 private:
  api::Grant& add(api::Grant::Kind kind, const Grant& grant, bool can_end = false) {
    api::Grant& shown = all.emplace_back(grant).shown;
    shown.set_kind(kind);
    if (grant.account != nullptr) {
      shown.set_id(grant_id(kind, grant.account->id, grant.device));
      shown.set_account(grant.account->handle());
      shown.mutable_issuer()->set_handle(shown.account());
    }
    if (grant.issuer != nullptr) *shown.mutable_issuer() = grant.issuer->shown;
    shown.set_ends_with_issuer(can_end && !grant.issuer->authorities.empty());
    shown.set_has_ended(can_end && has_ended(state_, *grant.issuer));
    return shown;
  }

  void add_device(Account& account, Login& login) {
    const std::int64_t expires_ms = expiry_ms(state_, login);
    api::Grant& shown = add(login.kind(), {{}, &account, &login.issuer, login.id}, ends_with_issuer(state_, login));
    shown.set_name(login.name);
    if (login.kind() == api::Grant::TOKEN) shown.mutable_scopes()->Assign(login.scopes.begin(), login.scopes.end());
    if (expires_ms != 0) shown.set_expires_ms(expires_ms);
    if (login.is_link) shown.set_uses_left(1);
  }

  void add_subscription(Account& account, Login& login) {
    const std::int64_t expires_ms = expiry_ms(state_, login) + login.push_after_expiry_ms;
    if (expires_ms != 0 && expires_ms <= state_.now_ms) return;
    api::Grant& push = add(api::Grant::PUSH_SUBSCRIPTION, {{}, &account, nullptr, login.id});
    push.set_name("https://push.example");
    push.set_expires_ms(expires_ms != 0 ? expires_ms : login.subscribed_ms + 90 * day_ms);
    push.mutable_issuer()->set_credential(api::Issuer::DEVICE);
    push.mutable_issuer()->set_device(login.id);
    push.mutable_issuer()->set_time_ms(login.subscribed_ms);
  }

  State& state_;
};

Grant find_grant(Step& step, const std::string& id) {
  step.stop_if(id.ends_with('x'), client::INVALID_ARGUMENT);  // as all malformed IDs of the generator do
  GrantList grants(step.state);
  if (id.starts_with("invitation")) grants.add_invitations();
  for (auto& [user, account] : step.state.accounts) {
    if (absl::StrContains(id, absl::StrCat(user.value()))) grants.add_account(account);
  }
  const auto found = std::ranges::find_if(grants.all, [&](const Grant& grant) { return grant.shown.id() == id; });
  step.stop_if(found == grants.all.end(), client::NOT_FOUND);
  return *found;
}

// An application's embedded logins are not listed under it, and neither is an identity that its owner has linked.
bool is_issued_by(const Grant& grant, UserId user) {
  if (grant.issuer == nullptr || grant.shown.kind() == api::Grant::DEVICE) return false;
  return grant.issuer->user == user || std::ranges::count(grant.issuer->authorities, user, &Authority::user) > 0;
}

}  // namespace

void http::list_grants(Step& step, const api::ListGrantsRequest& request, api::GrantPage& expected) {
  step.stop_if(request.has_issuer() && (request.has_user() || request.unknown_issuer()), client::INVALID_ARGUMENT);
  const UserId issuer = request.has_issuer() ? step.user_or_deleted(request.issuer()).id : UserId();
  const UserId user = request.has_user() ? step.user(request.user()).id : UserId();
  step.assume(!issuer || step.state.accounts.at(issuer).identity_issuer.user != issuer);
  step.accept();
  if (request.unknown_issuer()) return;
  GrantList grants(step.state);
  if (!user) grants.add_invitations();
  for (auto& [id, account] : step.state.accounts) {
    if (user ? id == user : issuer || account.is_bot()) grants.add_account(account);
  }
  for (const Grant& grant : grants.all) {
    if (!issuer || is_issued_by(grant, issuer)) *expected.add_items() = grant.shown;
  }
}

void http::list_own_grants(Step& step, const api::Empty&, api::GrantPage& expected) {
  step.accept();
  GrantList grants(step.state);
  grants.add_account(step.caller());
  for (const Grant& grant : grants.all) *expected.add_items() = grant.shown;
}

void http::keep_grant(Step& step, const api::GrantRequest& request, api::Grant& expected) {
  step.stop_if(!step.is_operator && step.caller().is_bot(), client::PERMISSION_DENIED);
  const Grant grant = find_grant(step, request.id());
  const bool is_privileged = grant.device != 0 && grant.account->logins[grant.device].is_privileged();
  step.refuse_if(grant.account != nullptr && grant.shown.kind() != api::Grant::RESET_LINK && !is_privileged,
                 client::FAILED_PRECONDITION);
  step.accept();
  grant.issuer->authorities = issuer_of(step).authorities;
  grant.issuer->shown.set_is_kept(true);
  step.is_operator ? grant.issuer->shown.clear_kept_by() : grant.issuer->shown.set_kept_by(step.caller().handle());
  step.audit("grant.keep",
             grant.account != nullptr ? grant.account->handle() : request.id().substr(request.id().find('.') + 1),
             request.id());
  expected = find_grant(step, request.id()).shown;
}

void http::revoke_grant(Step& step, const api::GrantRequest& request, api::Empty& expected) {
  const Grant grant = find_grant(step, request.id());
  const api::Grant::Kind kind = grant.shown.kind();
  step.stop_if(kind == api::Grant::PASSWORD, client::FAILED_PRECONDITION);
  if (kind == api::Grant::INVITATION) {
    api::IdRequest invitation;
    invitation.set_id(absl::HexStringToBytes(request.id().substr(request.id().find('.') + 1)));
    return revoke_invitation(step, invitation, expected);
  }
  api::UserRequest user;
  user.set_user(grant.account->handle());
  if (kind == api::Grant::IDENTITY) return unlink_identity(step, user, expected);
  if (kind == api::Grant::OUTGOING_WEBHOOK) return delete_webhook(step, user, expected);
  step.accept();
  if (kind == api::Grant::RESET_LINK) {
    grant.account->reset_link.expires_ms = 0;
    return step.audit("password_reset.revoke", user.user());
  }
  if (kind == api::Grant::PUSH_SUBSCRIPTION) {
    grant.account->logins[grant.device].push.reset();
    return step.audit("push.revoke", user.user(), any_text);
  }
  api::DeviceRequest device;
  device.set_user(user.user());
  device.set_device(grant.device);
  revoke_device(step, device, expected);
}

void http::revoke_own_grant(Step& step, const api::GrantRequest& request, api::Empty&) {
  const Grant grant = find_grant(step, request.id());
  const api::Grant::Kind kind = grant.shown.kind();
  Account& caller = step.caller();
  step.stop_if(grant.account != &caller, client::NOT_FOUND);
  step.refuse_if(kind == api::Grant::PASSWORD || kind == api::Grant::IDENTITY, client::FAILED_PRECONDITION);
  step.accept();
  if (kind == api::Grant::PUSH_SUBSCRIPTION) return caller.logins[grant.device].push.reset();
  if (kind == api::Grant::RESET_LINK) {
    caller.reset_link.expires_ms = 0;
    return step.log_access("password_reset.revoke", caller);
  }
  caller.logins[grant.device].is_out = true;
  step.log_access("device.revoke", caller, any_text);
}

}  // namespace chasqui::sim::spec
