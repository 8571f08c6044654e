// Applies the account policy, invitations, suspension and TOTP to registrations and password logins.

#include "core/api/entry_points.h"
#include "core/base/digest.h"
#include "core/node/accounts/accounts.h"
#include "core/shard/access.h"
#include "core/shard/totp.h"

namespace chasqui {

void Accounts::refuse_call(CallId id, const shard::Refused& refused, Outputs& out) {
  refuse_call(id, refused.code, refused.message, out, refused.retry_after_ms, refused.details);
}

std::optional<shard::Refused> Accounts::refuse_by_policy(const Call& call) const {
  using enum AccountPolicy::Registration;
  const AccountPolicy& policy = node_.policy();
  if (std::holds_alternative<ProvisionCall>(call.body)) return std::nullopt;
  if (!policy.password_login) return shard::passwords_disabled();
  if (!std::holds_alternative<CreateAccountCall>(call.body)) return std::nullopt;
  if (policy.registration == Closed) {
    return shard::refused_for(client::ErrorDetails::REGISTRATION_CLOSED, client::PERMISSION_DENIED,
                              "registration is closed on this server: ask an administrator to create your account");
  }
  if (policy.registration == Invite && call.invitation.empty()) {
    return shard::refused_for(client::ErrorDetails::INVITATION_REQUIRED, client::PERMISSION_DENIED,
                              "registration on this server requires an invitation: ask an administrator for a link");
  }
  return std::nullopt;
}

// The handle is free. The invitation is counted before the account exists, so it never admits too many.
void Accounts::admit_registration(CallId id, const Call& call, Outputs& out) {
  const PasswordWork hash{id, PasswordWork::Kind::Hash, ""};
  if (node_.policy().registration != AccountPolicy::Registration::Invite) return out.push_back(hash);
  tasks_.start([&](api::Call& task) { return api::redeem_invitation(task, call.invitation, call.handle); },
               [this, hash](Now, api::Call&, const client::Error* error, Outputs& more) {
                 if (!calls_.contains(hash.call)) return;
                 if (error == nullptr) return more.push_back(hash);
                 refuse_call(hash.call, error->code(), error->message(), more, error->retry_after_ms(),
                             error->details().SerializeAsString());
               });
}

// The password is right.
void Accounts::check_second_factor(Now now, CallId id, Call& call, Outputs& out) {
  if (call.is_suspended) return refuse_call(id, shard::account_suspended(), out);
  if (!call.needs_totp) return authenticated(now, id, call, out);
  if (call.totp.empty()) {
    return refuse_call(id,
                       shard::refused_for(client::ErrorDetails::TOTP_REQUIRED, client::UNAUTHENTICATED,
                                          "this account requires a code from its authenticator app: enter one, or "
                                          "upgrade your client if it does not ask"),
                       out);
  }
  peer::ApiQuery query;
  log::AccountChange& change = *query.mutable_command()->mutable_transaction()->mutable_account();
  change.set_user(call.user.value());
  log::AccountChange::TotpCode& code = *change.mutable_totp_code();
  code.set_code_hash(shard::totp_code_hash(call.totp));
  // A client that retries its login has the same device secret, and may repeat the code.
  const auto* login = std::get_if<LoginCall>(&call.body);
  code.set_request(login != nullptr ? first_8(view(blake2b_256(login->secret_hash, code.code_hash())))
                                    : random_.next_64());
  const auto* deletion = std::get_if<DeleteAccountCall>(&call.body);
  if (deletion != nullptr && deletion->is_trial) code.set_purpose(log::AccountChange::TotpCode::DRY_RUN);
  ask(now, id, router().of_user(call.user).shard, std::move(query), out);
}

}  // namespace chasqui
