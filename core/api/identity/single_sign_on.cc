// Single sign-on by OpenID Connect. The runtime talks to the provider; this file maps a verified identity to an
// account.
//
// The client holds the PKCE verifier and the state, so the steps of a login may reach different nodes.
#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/api/access_log.h"
#include "core/api/accounts/display_names.h"
#include "core/api/commit.h"
#include "core/api/entry_points.h"
#include "core/api/field_limits.h"
#include "core/api/groups/automatic_groups.h"
#include "core/api/handlers.h"
#include "core/api/handles.h"
#include "core/api/identity/identities.h"
#include "core/api/identity/sso_return.h"
#include "core/api/issuers.h"
#include "core/api/rows.h"
#include "core/api/users.h"
#include "core/base/percent_encoding.h"
#include "core/gateway/content.h"
#include "core/shard/access.h"
#include "core/shard/devices.h"

namespace chasqui::api {
namespace {

bool is_base64url(std::string_view text) {
  const auto is_allowed = [](unsigned char c) { return absl::ascii_isalnum(c) || c == '-' || c == '_'; };
  return std::ranges::all_of(text, is_allowed);
}

Task<> refuse_unknown_identity(Call& call, const std::string& subject) {
  const std::string& claim = call.policy().sso_subject_claim;
  co_await log_sso_refusal(call, client::PERMISSION_DENIED,
                           "the identity has no account, and oidc.create_accounts is false", subject);
  note_failed_login(call, {}, false, "single sign-on refused");
  client::Error error;
  error.set_code(client::PERMISSION_DENIED);
  error.set_message(
      absl::StrCat("your identity (", claim, " \"", absl::Utf8SafeCHexEscape(subject),
                   "\") has no account on this server: ask an administrator to link one",
                   call.policy().password_login ? ", or log in with your password and link it yourself" : ""));
  error.mutable_details()->set_reason(client::ErrorDetails::REGISTRATION_CLOSED);
  error.mutable_details()->set_subject(subject);
  co_await call.fail(std::move(error));
}

// The identity's record is written first and decides the user ID, so concurrent and interrupted logins create one
// account. Each call does one of the two steps.
Task<> advance_creation(Call& call, const IdentityLookup& lookup, const ExternalResponse& claims) {
  if (!lookup.awaits_account) {  // new, or the handle was taken, or the account was deleted or relinked
    const std::string handle = co_await free_handle(call, claims);
    const UserId user = co_await new_user_id(call, cell_for_new_account(call), handle);
    co_await reserve_identity(call, lookup, user, handle);
    co_return;
  }
  const UserId rival = co_await claim_handle(call, lookup.handle, lookup.holder.user);
  if (rival) co_return;
  const std::string name = provider_name_in(claims);
  SignOn sign_on = lookup.holder;
  if (!name.empty()) sign_on.state.set_provider_name_hash(secret_hash(name));
  AccountEdit edit(call, sign_on.user);
  edit->mutable_create()->set_handle(lookup.handle);
  edit->mutable_create()->set_name(name);
  edit->mutable_create()->mutable_security()->set_identity(lookup.identity);
  edit->mutable_actor()->set_credential(state::Issuer::IDENTITY);
  edit->mutable_actor()->set_user(sign_on.user.value());
  edit->mutable_actor()->set_handle(lookup.handle);
  edit->mutable_actor()->set_time_ms(call.now().wall.ms);
  add_sign_on_write(call, edit.query, sign_on);
  add_access_entry(call, edit.query, "account.register", lookup.handle, "single sign-on");
  const Result result = co_await commit(call, edit.query);
  if (!result.ok() && result.code() != client::ABORTED && result.code() != client::ALREADY_EXISTS)
    co_await call.fail(result.frame.error());
}

// Moves an account from an earlier subject claim to the configured one. Its old subject then identifies nobody.
Task<> carry_over(Call& call, const IdentityMatch& match, const std::string& subject) {
  const StoredAccount& account = match.owner.account;
  const bool is_reserved = co_await reserve_identity(call, match.current, account.id, account.row.handle());
  if (!is_reserved) co_return;
  call.caller = account;  // for the audit entry
  AccountEdit edit(call, account, "user.identity",
                   absl::StrCat("carried over to ", call.policy().sso_subject_claim, " ", subject));
  call.caller = StoredAccount();
  edit->mutable_move_identity()->set_from(account.row.security().identity());
  edit->mutable_move_identity()->set_to(match.current.identity);
  add_sign_on_write(call, edit.query, match.owner);
  co_await try_commit(call, edit.query);
}

Task<SignOn> account_of_identity(Call& call, const VerifiedIdentity& verified) {
  for (int round = 0; round < identity_rounds_max; ++round) {
    const IdentityMatch match = co_await match_identity(call, verified);
    if (match.current.is_linked()) co_return match.owner;
    if (match.owner.account.id) {
      co_await carry_over(call, match, verified.claims.subject());
    } else if (call.policy().sso_creates_accounts) {
      co_await advance_creation(call, match.current, verified.claims);
    } else {
      co_await refuse_unknown_identity(call, verified.claims.subject());
    }
  }
  co_await call.fail(client::UNAVAILABLE, "the account could not be created or updated: log in again");
  co_return SignOn();
}

Task<> log_callback_error(Call& call, const SsoCallbackRequest& request) {
  ExternalRequest work;
  ExternalRequest::SsoRefusal& refusal = *work.mutable_log_sso_refusal();
  refusal.set_code(client::CANCELLED);
  refusal.set_reason("the browser returned from the identity provider without a code");
  refusal.set_error(request.error());
  refusal.set_error_description(request.error_description());
  co_await try_external(call, work);
}

}  // namespace

Task<> start_sso(Call& call, const SsoStartRequest& request, Redirect& response) {
  co_await require_sso(call);
  ExternalRequest work;
  if (!is_base64url(request.code_challenge()))
    co_await call.invalid("code_challenge must be the 43 base64url characters of a SHA-256");
  if (!is_base64url(request.state())) co_await call.invalid("state must have only base64url characters");
  const absl::StatusOr<std::string> target = sso_target(request, call.policy());
  if (!target.ok()) co_await call.fail(target.status());
  *work.mutable_sso_start() = request;
  work.mutable_sso_start()->set_state(absl::StrCat(*target, ".", request.state()));
  const ExternalResponse done = co_await external(call, work);
  response.set_url(done.url());
}

// The code is useless without the verifier.
Task<> sso_callback(Call& call, const SsoCallbackRequest& request, Redirect& response) {
  co_await require_sso(call);
  const std::size_t dot = request.state().find('.');
  const std::string state = request.state().substr(dot + 1);
  const std::optional<std::string> prefix = sso_return_prefix(request.state().substr(0, dot), call.policy());
  const bool is_state =
      state.size() >= sso_state_characters_min && state.size() <= sso_state_characters_max && is_base64url(state);
  if (!prefix || !is_state) {
    co_await log_sso_refusal(call, client::INVALID_ARGUMENT, "the callback's state does not belong to a login", "");
    co_await call.invalid("the state does not belong to a login: start the login again");
  }
  if (!request.has_code()) co_await log_callback_error(call, request);
  response.set_url(absl::StrCat(prefix.value_or(""), state, request.has_code() ? "&code=" : "&error=",
                                percent_encode(request.has_code() ? request.code() : request.error())));
}

Task<> sso_login(Call& call, const SsoLoginRequest& request, Login& response) {
  co_await require_sso(call);
  const absl::Status name = gateway::check_device_name(request.device_name(), call.limits());
  if (!name.ok()) co_await call.fail(name);
  const std::string fault = shard::device_fault(request.device_name(), request.secret_hash());
  if (!fault.empty()) co_await call.invalid(fault);
  const VerifiedIdentity verified = co_await redeem_code(call, request);
  const SignOn sign_on = co_await account_of_identity(call, verified);
  const StoredAccount& account = sign_on.account;
  co_await queue_claimed_groups(call, account, verified.claims);
  Query query(shard_of(account.id, call.shards()));
  log::AddDevice& add = *query.body.mutable_command()->mutable_add_device();
  add.set_user(account.id.value());
  add.set_device_name(request.device_name());
  add.set_secret_hash(request.secret_hash());
  add.set_verified_identity(account.row.security().identity());
  add.set_ends_device(request.ends_device());
  add.set_expired_before_ms(call.policy().expired_before_ms(call.now().wall));
  add_access_entry(call, query, "login.sso", account.row.handle(), request.device_name());
  const Result added = co_await call.try_ask(std::move(query));
  if (!added.ok()) {
    const client::Error& error = added.frame.error();
    if (error.details().reason() == client::ErrorDetails::SUSPENDED)
      note_failed_login(call, account.row.handle(), true, "suspended");
    const bool names_devices = !error.details().devices().empty();
    const std::string reason = names_devices ? std::string("the account has too many devices") : error.message();
    co_await log_sso_refusal(call, error.code(), reason, verified.claims.subject());
    co_await call.fail(error);
  }
  co_await follow_provider_name(call, sign_on, verified.claims);
  co_await await_automatic_groups(call, account.id);
  response.set_user(account.id.value());
  response.set_device(static_cast<std::uint32_t>(added.device.value()));
  response.set_handle(account.row.handle());
}

Task<> link_identity(Call& call, const LinkIdentityRequest& request, Empty&) {
  co_await require_sso(call);
  const std::string subject(absl::StripAsciiWhitespace(request.subject()));
  if (subject.empty()) co_await call.invalid("subject has only whitespace: pass the value of the subject claim");
  const StoredAccount account = co_await resolve_user(call, request.user());
  for (int round = 0; round < identity_rounds_max; ++round) {
    const SignOn target = co_await read_sign_on(call, account.id);
    if (target.account.row.security().totp().is_confirmed() && !call.input.is_operator) {
      co_await call.fail(client::PERMISSION_DENIED,
                         "single sign-on would bypass this account's TOTP: let the user link their identity, or link "
                         "it through the admin socket");
    }
    const IdentityLookup lookup = co_await look_up_identity(call, identity_of(call, subject));
    if (lookup.is_linked() && lookup.holder.user == account.id) co_return;
    if (lookup.is_linked()) co_await refuse_taken_identity(call, lookup.holder.account);
    const bool is_reserved = co_await reserve_identity(call, lookup, account.id, account.row.handle());
    if (!is_reserved) continue;
    AccountEdit edit(call, account, "user.identity", subject);
    edit->set_set_identity(lookup.identity);
    index_account_grant(call, edit.query, account.id);
    add_sign_on_write(call, edit.query, target);
    const bool is_linked = co_await try_commit(call, edit.query);
    if (is_linked) co_return;
  }
  co_await call.fail(client::ABORTED, "other requests keep changing this identity or account: try again");
}

Task<> unlink_identity(Call& call, const UserRequest& request, Empty&) {
  const StoredAccount account = co_await resolve_user(call, request.user());
  co_await keep_own_last_login(call, account);
  AccountEdit edit(call, account, "user.identity", "unlinked");
  edit->set_set_identity("");
  co_await call.ask(edit.query);
}

}  // namespace chasqui::api
