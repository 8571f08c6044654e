// The rules for single sign-on (docs/operating/sso.md).
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "sim/spec/accounts.h"
#include "sim/spec/external_services.h"
#include "sim/spec/membership.h"
#include "sim/spec/rules/rules.h"

namespace chasqui::sim::spec {
namespace {

api::ExternalResponse redeem_code(Step& step, const std::string& code, const std::string& verifier) {
  api::ExternalResponse claims = claims_of(step.state.policy, code, verifier);
  fail_login_if(step, claims.code() != 0, client::PERMISSION_DENIED);
  return claims;
}

// An account that was linked under another subject claim still belongs to the person.
Account* account_of(State& state, const api::ExternalResponse& claims) {
  Account* linked = state.find_account([&](const Account& one) { return one.identity == claims.subject(); });
  return linked != nullptr
             ? linked
             : state.find_account([&](const Account& one) { return one.identity.ends_with(claims.username()); });
}

void set_identity(const Step& step, Account& account, const std::string& subject) {
  step.audit("user.identity", account.handle(), subject.empty() ? "unlinked" : subject);
  if (account.identity == subject) return;
  account.identity_issuer = issuer_of(step);
  if (!account.identity.empty()) revoke_access(account);
  account.reset_link.expires_ms = 0;
  account.identity = subject;
}

void require_linkable(Step& step) {
  step.refuse_if(!step.caller().identity.empty(), client::FAILED_PRECONDITION);
  require_passwords(step);
}

void keep_last_login(Step& step, const Account& account) {
  const bool has_password = !account.password.empty() && step.state.policy.password_login;
  step.stop_if(account.id == step.caller_id() && !account.identity.empty() && !has_password,
               client::FAILED_PRECONDITION);
}

constexpr std::string_view app_target = "uYXBwOi9pbg";  // of "app:/in"

bool allows_app(const Step& step) {
  return !step.state.policy.sso_return_urls.empty();
}

template <class Request>
std::string provider_url(Step& step, const Request& request) {
  step.stop_if(absl::StrContains(request.code_challenge(), '!'), client::INVALID_ARGUMENT);
  step.stop_if(absl::StrContains(request.state(), '!'), client::INVALID_ARGUMENT);
  const bool is_app = request.has_return_url();
  step.stop_if(is_app && (request.has_port() || request.return_url() != "app:/in" || !allows_app(step)),
               client::INVALID_ARGUMENT);
  const std::string target = is_app ? std::string(app_target) : absl::StrCat(request.port());
  return login_url(absl::StrCat(target, ".", request.state()), request.code_challenge(), request.origin());
}

Account& create_from_claims(Step& step, const api::ExternalResponse& claims, const api::Login& actual) {
  Account& account = add_account(step.state, actual.user(), handle_for(step.state, claims.username(), actual.handle()));
  account.identity = claims.subject();
  account.identity_issuer.user = account.id;
  account.identity_issuer.shown.set_credential(api::Issuer::IDENTITY);
  account.identity_issuer.shown.set_handle(account.handle());
  account.identity_issuer.shown.set_time_ms(step.state.now_ms);
  step.log_access("account.register", account, "single sign-on");
  join_default_groups(step.state, account);
  return account;
}

}  // namespace

void http::start_sso(Step& step, const api::SsoStartRequest& request, api::Redirect& expected) {
  require_sso(step);
  expected.set_url(provider_url(step, request));
}

void http::sso_callback(Step& step, const api::SsoCallbackRequest& request, api::Redirect& expected) {
  require_sso(step);
  const std::pair<std::string, std::string> parts = absl::StrSplit(request.state(), '.');
  const auto& [port, state] = parts;
  const bool is_app = port == app_target && allows_app(step);
  step.refuse_if(port != "0" && port != "8080" && !is_app, client::INVALID_ARGUMENT);
  step.refuse_if(state.size() < 16 || state.size() > 128 || absl::StrContains(state, '!'), client::INVALID_ARGUMENT);
  const std::string result = request.has_code() ? "&code=" + request.code() : "&error=" + request.error();
  const std::string base = is_app ? "app:/in" : "http://127.0.0.1:8080/";
  expected.set_url((port == "0" ? "/#sso=" : base + "?state=") + state +
                   absl::StrJoin(absl::StrSplit(result, '/'), "%2F"));
}

void http::sso_login(Step& step, const api::SsoLoginRequest& request, api::Login& expected) {
  State& state = step.state;
  require_sso(step);
  check_new_device(step, request.device_name(), request.secret_hash());
  const api::ExternalResponse claims = redeem_code(step, request.code(), request.code_verifier());
  Account* account = account_of(state, claims);
  if (account == nullptr) {
    fail_login_if(step, !state.policy.sso_creates_accounts, client::PERMISSION_DENIED, Reason::REGISTRATION_CLOSED);
    step.accept();
    account = &create_from_claims(step, claims, step.actual(expected));
  }
  if (step.has_effects() && std::exchange(account->identity, claims.subject()) != claims.subject())
    step.audit("user.identity", account->handle(), any_text);
  fail_login_if(step, !account->is_active(), client::PERMISSION_DENIED, Reason::SUSPENDED);
  if (step.has_effects() && claims.are_groups_known()) follow_claim(state, *account, claims.groups(0));
  make_room_for_login(step, *account, request.ends_device());
  describe_login(
      *account,
      add_login(state, *account, request.device_name(), state.secrets.at(request.secret_hash()), api::Issuer::IDENTITY)
          .id,
      expected);
  step.log_access("login.sso", *account, request.device_name());

  const std::string name = claims.name().substr(0, 64);
  if (name.empty() || name == account->provider_name) return;
  if (!account->provider_name.empty() || !account->is_name_corrected) set_name(*account, name);
  account->provider_name = name;
}

void http::begin_identity_link(Step& step, const api::BeginIdentityLinkRequest& request, api::IdentityLink& expected) {
  Account& caller = step.caller();
  require_sso(step);
  require_linkable(step);
  verify_password(step, request.password());
  step.refuse_if(caller.totp.is_confirmed && request.totp().empty(), client::PERMISSION_DENIED, Reason::TOTP_REQUIRED);
  expected.set_url(provider_url(step, request));
  if (caller.totp.is_confirmed) use_totp_code(step, caller, request.totp(), CodeUse::IdentityLink);
  step.accept();
  caller.identity_ticket = {step.actual(expected).ticket(), step.state.now_ms + 600'000};
  expected.set_ticket(any_text);
}

void http::confirm_identity_link(Step& step, const api::ConfirmIdentityLinkRequest& request, api::Empty&) {
  Ticket& ticket = step.caller().identity_ticket;
  require_sso(step);
  step.stop_if(ticket.token != request.ticket(), client::FAILED_PRECONDITION);
  step.stop_if(ticket.expires_ms <= step.state.now_ms, client::FAILED_PRECONDITION);
  const api::ExternalResponse claims = redeem_code(step, request.code(), request.code_verifier());
  const Account* owner = account_of(step.state, claims);
  if (owner == &step.caller()) return;
  step.refuse_if(owner != nullptr, client::ALREADY_EXISTS);
  require_linkable(step);
  step.accept();
  ticket.expires_ms = 0;
  set_identity(step, step.caller(), claims.subject());
}

void http::unlink_own_identity(Step& step, const api::UnlinkOwnIdentityRequest& request, api::Empty&) {
  Account& caller = step.caller();
  if (caller.identity.empty()) return;
  step.stop_if(bool{caller.scim.bot}, client::FAILED_PRECONDITION);
  keep_last_login(step, caller);
  verify_password(step, request.password());
  step.accept();
  step.audit("user.identity", caller.handle(), "unlinked");
  caller.identity.clear();
  step.login->used_identity = false;
  for (auto& [id, login] : caller.logins) login.is_out |= login.used_identity;
}

void http::link_identity(Step& step, const api::LinkIdentityRequest& request, api::Empty&) {
  const std::string subject = trimmed(request.subject());
  require_sso(step);
  step.stop_if(subject.empty(), client::INVALID_ARGUMENT);
  Account& user = step.user(request.user());
  step.refuse_if(user.totp.is_confirmed && !step.is_operator, client::PERMISSION_DENIED);
  step.refuse_if(!user.is_person(), client::FAILED_PRECONDITION);
  if (user.identity == subject) return;
  step.refuse_if(step.state.find_account([&](const Account& one) { return one.identity == subject; }) != nullptr,
                 client::ALREADY_EXISTS);
  step.accept();
  set_identity(step, user, subject);
}

void http::unlink_identity(Step& step, const api::UserRequest& request, api::Empty&) {
  Account& user = step.user(request.user());
  keep_last_login(step, user);
  step.refuse_if(user.is_bot(), client::FAILED_PRECONDITION);
  step.accept();
  set_identity(step, user, "");
}

}  // namespace chasqui::sim::spec
