// The routes by which users link their own account to a single sign-on identity, and unlink it.
//
// A link has two halves. The first checks the password and the second factor, and returns a ticket. The second redeems
// the provider's code, which may expire within a minute, so the user has nothing left to type by then.

#include "core/api/access_log.h"
#include "core/api/commit.h"
#include "core/api/handlers.h"
#include "core/api/identity/identities.h"
#include "core/base/digest.h"
#include "core/shard/access.h"
#include "core/shard/devices.h"
#include "core/shard/totp.h"

namespace chasqui::api {
namespace {

constexpr std::int64_t link_ticket_ms = 600'000;

// A new password ends the ticket.
std::string link_ticket_hash(const std::string& ticket, const state::Account& account) {
  return secret_hash(secret_hash(ticket) + account.credential());
}

Task<> require_linkable(Call& call, const state::Account& account) {
  if (!account.security().identity().empty())
    co_await call.fail(client::FAILED_PRECONDITION, "this account already has an identity: unlink it first");
  if (!call.policy().password_login) co_await call.fail(shard::passwords_disabled());
  if (!shard::has_password(account))
    co_await call.fail(client::FAILED_PRECONDITION, "this account has no password: ask an administrator to link it");
}

Task<> require_link_ticket(Call& call, const SignOn& own, const std::string& ticket) {
  if (!shard::stands(own.account.row, call.input.token->device))
    co_await call.fail(client::UNAUTHENTICATED, "this device has been logged out: log in again");
  if (own.state.ticket_expires_ms() <= call.now().wall.ms ||
      !equal_in_constant_time(own.state.ticket_hash(), link_ticket_hash(ticket, own.account.row))) {
    co_await call.fail(client::FAILED_PRECONDITION,
                       "this attempt to link an identity has expired or was replaced: start again");
  }
}

}  // namespace

Task<> begin_identity_link(Call& call, const BeginIdentityLinkRequest& request, IdentityLink& response) {
  co_await require_sso(call);
  co_await require_linkable(call, call.caller.row);
  co_await verify_password(call);
  if (call.caller.row.security().totp().is_confirmed() && request.totp().empty()) {
    co_await call.fail(
        shard::refused_for(client::ErrorDetails::TOTP_REQUIRED, client::PERMISSION_DENIED,
                           "this account has two-factor authentication: repeat the request with a code"));
  }
  SsoStartRequest start;
  start.set_code_challenge(request.code_challenge());
  start.set_state(request.state());
  start.set_port(request.port());
  start.set_return_url(request.return_url());
  start.set_origin(request.origin());
  Redirect redirect;
  co_await start_sso(call, start, redirect);  // before the code is used, because the provider may be down
  response.set_url(redirect.url());
  response.set_ticket(call.random().bytes(16));

  SignOn own = co_await read_sign_on(call, call.caller.id);
  own.state.set_ticket_hash(link_ticket_hash(response.ticket(), call.caller.row));
  own.state.set_ticket_expires_ms(call.now().wall.ms + link_ticket_ms);
  AccountEdit edit(call, call.caller.id);
  edit->mutable_totp_code()->set_code_hash(shard::totp_code_hash(request.totp()));  // ignored without TOTP
  edit->mutable_totp_code()->set_request(call.random().next_64());
  add_sign_on_write(call, edit.query, own);
  if (call.caller.row.security().totp().is_confirmed() && shard::is_recovery_code(request.totp()))
    add_access_entry(call, edit.query, "totp.recovery_code", call.caller.row.handle());
  const Result result = co_await call.try_ask(edit.query);
  if (result.ok()) co_return;
  client::Error error = result.frame.error();
  if (error.details().reason() == client::ErrorDetails::TOTP_INVALID)
    note_failed_login(call, call.caller.row.handle(), true, "wrong code");
  if (error.code() == client::UNAUTHENTICATED) error.set_code(client::PERMISSION_DENIED);  // the token is valid
  co_await call.fail(std::move(error));
}

Task<> confirm_identity_link(Call& call, const ConfirmIdentityLinkRequest& request, Empty&) {
  co_await require_sso(call);
  const SignOn before = co_await read_sign_on(call, call.caller.id);
  co_await require_link_ticket(call, before, request.ticket());
  SsoLoginRequest login;
  login.set_code(request.code());
  login.set_code_verifier(request.code_verifier());
  login.set_origin(request.origin());
  const VerifiedIdentity verified = co_await redeem_code(call, login);
  for (int round = 0; round < identity_rounds_max; ++round) {
    SignOn own = co_await read_sign_on(call, call.caller.id);
    const IdentityMatch match = co_await match_identity(call, verified);
    if (match.owner.account.id == call.caller.id) co_return;
    if (match.owner.account.id) {
      co_await log_sso_refusal(call, client::ALREADY_EXISTS, "a user tried to link the identity of another account",
                               verified.claims.subject());
      co_await refuse_taken_identity(call, match.owner.account);
    }
    co_await require_link_ticket(call, own, request.ticket());
    co_await require_linkable(call, own.account.row);
    const bool is_reserved = co_await reserve_identity(call, match.current, own.user, own.account.row.handle());
    if (!is_reserved) continue;
    AccountEdit edit(call, own.account, "user.identity", verified.claims.subject());
    edit->set_set_identity(match.current.identity);
    own.state.clear_ticket_hash();
    own.state.clear_ticket_expires_ms();
    add_sign_on_write(call, edit.query, own);
    const bool is_linked = co_await try_commit(call, edit.query);
    if (is_linked) co_return;
  }
  co_await call.fail(client::ABORTED, "other requests keep changing this identity or account: start again");
}

Task<> unlink_own_identity(Call& call, const UnlinkOwnIdentityRequest&, Empty&) {
  if (call.caller.row.security().identity().empty()) co_return;
  // The next single sign-on could otherwise create an account that the provider cannot deactivate.
  if (call.caller.row.security().has_scim())
    co_await call.fail(client::FAILED_PRECONDITION,
                       "your identity provider manages this account: ask an administrator to unlink it");
  co_await keep_own_last_login(call, call.caller);
  co_await verify_password(call);
  AccountEdit edit(call, call.caller, "user.identity", "unlinked");
  edit->set_unlink_identity_from(static_cast<std::uint32_t>(call.input.token->device.value()));
  co_await call.ask(edit.query);
}

}  // namespace chasqui::api
