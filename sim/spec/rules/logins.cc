// The rules for registration, passwords and TOTP.
#include <algorithm>
#include <string>
#include "sim/api/base32.h"

#include "absl/strings/str_cat.h"
#include "sim/spec/accounts.h"
#include "sim/spec/membership.h"
#include "sim/spec/rules/rules.h"

namespace chasqui::sim::spec {
namespace {

void check_new_password(Step& step, const std::string& password) {
  step.stop_if(password == common_password, client::INVALID_ARGUMENT, Reason::COMMON_PASSWORD);
}

template <class Request>
Account& prove_account(Step& step, const Request& request, CodeUse use) {
  const std::string handle = step.handle(request.handle());
  Account* account = step.state.find_account([&](const Account& one) { return one.handle() == handle; });
  fail_login_if(step, account == nullptr, client::UNAUTHENTICATED);
  fail_login_if(step, account->password != request.password(), client::UNAUTHENTICATED);
  fail_login_if(step, !account->is_active(), client::PERMISSION_DENIED, Reason::SUSPENDED);
  if (account->totp.is_confirmed) use_totp_code(step, *account, request.totp(), use);
  return *account;
}

void set_password(Account& account, const std::string& password) {
  account.password = password;
  account.reset_link.expires_ms = account.identity_ticket.expires_ms = 0;
}

// A link may be pasted whole.
bool is_token(const std::string& pasted, const std::string& token) {
  return !token.empty() && trimmed(pasted).ends_with(token);
}

}  // namespace

void http::get_settings(Step& step, const api::Empty&, api::ServerSettings& expected) {
  step.accept();
  const AccountPolicy& policy = step.state.policy;
  expected.set_registration(static_cast<api::ServerSettings::Registration>(policy.registration));
  expected.set_password_login(policy.password_login);
  expected.set_push(policy.push);
  expected.set_directory(policy.directory);
  expected.set_link_previews(policy.link_previews);
  if (!policy.sso_issuer.empty()) expected.set_sso_name(policy.sso_name);
  if (!policy.turn_urls.empty()) expected.set_calls(true);
  if (policy.trust == AccountPolicy::Trust::Organization) expected.set_trust("organization");
  if (policy.require_totp == AccountPolicy::RequireTotp::Everyone) expected.set_require_totp("everyone");
  if (policy.require_totp == AccountPolicy::RequireTotp::Administrators) expected.set_require_totp("administrators");
}

void http::sign_up(Step& step, const api::RegisterRequest& request, api::Login& expected) {
  using enum AccountPolicy::Registration;
  State& state = step.state;
  require_passwords(step);
  step.stop_if(state.policy.registration == Closed, client::PERMISSION_DENIED, Reason::REGISTRATION_CLOSED);
  step.stop_if(state.policy.registration == Invite && request.invitation().empty(), client::PERMISSION_DENIED,
               Reason::INVITATION_REQUIRED);
  check_new_device(step, request.device_name(), request.secret_hash());
  step.refuse_if(step.handle(request.handle()).starts_with("guest__"), client::INVALID_ARGUMENT);
  const auto invitation = std::ranges::find_if(state.invitations, [&](const Invitation& one) {
    return is_token(request.invitation(), one.token) && one.is_open(state.now_ms) && !has_ended(state, one.issuer) &&
           (state.policy.registration == Invite || !one.shown.groups().empty());
  });
  const bool is_invited = invitation != state.invitations.end();
  step.stop_if(state.policy.registration == Invite && !is_invited, client::PERMISSION_DENIED, Reason::LINK_INVALID);
  const std::string handle = free_handle(step, request.handle());
  check_new_password(step, request.password());
  step.accept();

  Account& account = add_account(state, step.actual(expected).user(), handle);
  account.password = request.password();
  describe_login(
      account,
      add_login(state, account, request.device_name(), state.secrets.at(request.secret_hash()), api::Issuer::PASSWORD)
          .id,
      expected);
  step.log_access("account.register", account, is_invited ? "invitation " + hex(invitation->shown.id()) : "");
  join_default_groups(state, account);
  if (!is_invited) return;
  invitation->shown.add_used_by(handle);
  invitation->shown.set_uses(invitation->shown.uses() + 1);
  for (const std::string& group : invitation->shown.groups())
    join_automatically(state, account, *ConversationId::parse(group));
}

void http::log_in(Step& step, const api::LoginRequest& request, api::Login& expected) {
  require_passwords(step);
  check_new_device(step, request.device_name(), request.secret_hash());
  Account& account = prove_account(step, request, CodeUse::Login);
  make_room_for_login(step, account, request.ends_device());
  describe_login(account,
                 add_login(step.state, account, request.device_name(), step.state.secrets.at(request.secret_hash()),
                           api::Issuer::PASSWORD)
                     .id,
                 expected);
  step.log_access("login.password", account, request.device_name());
}

void http::change_password(Step& step, const api::ChangePasswordRequest& request, api::Login& expected) {
  require_passwords(step);
  (void)step.handle(request.handle());
  check_new_password(step, request.new_password());
  Account& account = prove_account(step, request, CodeUse::Login);
  step.accept();
  set_password(account, request.new_password());
  for (auto& [id, login] : account.logins) login.is_out |= request.has_keeps_device() && id != request.keeps_device();
  step.log_access("password.change", account, request.has_keeps_device() ? any_text : "");
  describe_login(account, 0, expected);
}

void http::delete_account(Step& step, const api::DeleteAccountRequest& request, api::Login& expected) {
  require_passwords(step);
  Account& account = prove_account(step, request, request.is_trial() ? CodeUse::DryRun : CodeUse::Login);
  step.accept();
  describe_login(account, 0, expected);
  if (request.is_trial()) return;
  step.log_access("account.delete", account);
  erase_account(step.state, account);
}

void http::reset_password(Step& step, const api::ResetPasswordRequest& request, api::User& expected) {
  require_passwords(step);
  Account* account =
      step.state.find_account([&](const Account& one) { return is_token(request.token(), one.reset_link.token); });
  step.stop_if(account == nullptr, client::PERMISSION_DENIED, Reason::LINK_INVALID);
  step.refuse_if(account->reset_link.expires_ms <= step.state.now_ms, client::PERMISSION_DENIED, Reason::LINK_INVALID);
  step.refuse_if(has_ended(step.state, account->reset_link.issuer), client::PERMISSION_DENIED, Reason::LINK_INVALID);
  check_new_password(step, request.password());
  step.accept();
  const std::string& issuer = account->reset_link.issuer.shown.handle();
  if (!account->password.empty() || account->last_login != 0) {
    account->shown.set_password_reset_ms(step.state.now_ms);
    issuer.empty() ? account->shown.clear_password_reset_by() : account->shown.set_password_reset_by(issuer);
  }
  set_password(*account, request.password());
  revoke_access(*account);
  step.audit("password_reset.redeem", account->handle(),
             issuer.empty() ? "issued through the admin socket" : "issued by " + issuer);
  expected.set_id(account->id.value());
}

void http::begin_totp(Step& step, const api::BeginTotpRequest& request, api::TotpSetup& expected) {
  verify_password(step, request.password());
  step.refuse_if(step.caller().totp.is_confirmed, client::FAILED_PRECONDITION);
  step.accept();
  expected.set_secret(step.actual(expected).secret());
  expected.set_uri(absl::StrCat("otpauth://totp/Chasqui:", step.caller().handle(),
                                "@chat.example?secret=", expected.secret(), "&issuer=Chasqui"));
  step.caller().totp = {};
  step.caller().totp.secret = from_base32(expected.secret());
  require(step.caller().totp.secret.size() == 20, "the secret does not have 160 bits");
}

void http::confirm_totp(Step& step, const api::ConfirmTotpRequest& request, api::RecoveryCodes& expected) {
  Totp& totp = step.caller().totp;
  step.stop_if(totp.secret.empty(), client::FAILED_PRECONDITION);
  step.stop_if(totp.is_confirmed, client::FAILED_PRECONDITION);
  use_totp_code(step, step.caller(), request.code(), CodeUse::Setup);
  step.accept();
  expected = step.actual(expected);
  require(std::set(expected.codes().begin(), expected.codes().end()).size() == 10,
          "there are not ten different recovery codes");
  totp.is_confirmed = true;
  totp.recovery_codes.assign(expected.codes().begin(), expected.codes().end());
  step.log_access("totp.enable", step.caller());
}

void http::disable_totp(Step& step, const api::DisableTotpRequest& request, api::Empty&) {
  verify_password(step, request.password());
  if (!step.caller().totp.is_confirmed) return;
  use_totp_code(step, step.caller(), request.code(), CodeUse::Setup);
  step.accept();
  step.caller().totp = {};
  step.log_access("totp.disable", step.caller(), request.code().size() > 6 ? "with a recovery code" : "");
}

}  // namespace chasqui::sim::spec
