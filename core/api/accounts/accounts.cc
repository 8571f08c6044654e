// The account routes: registration, login, password change and deletion. Their requests carry a handle and a password
// instead of a token. They use the queries of account_queries.h, except for invitations and TOTP, which older peers do
// not have.
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/api/access_log.h"
#include "core/api/accounts/invitations.h"
#include "core/api/accounts/passwords.h"
#include "core/api/entry_points.h"
#include "core/api/groups/automatic_groups.h"
#include "core/api/handlers.h"
#include "core/api/handles.h"
#include "core/api/rows.h"
#include "core/api/users.h"
#include "core/base/check.h"
#include "core/base/digest.h"
#include "core/base/levels.h"
#include "core/gateway/content.h"
#include "core/shard/access.h"
#include "core/shard/totp.h"

namespace chasqui::api {
namespace {

using Registration = AccountPolicy::Registration;

// An account whose password and second factor the request has proved.
struct ProvenAccount {
  UserId user;
  std::uint64_t credential = 0;  // see log.AddDevice.verified_credential
};

Task<> reject_argument(Call& call, std::string message) {
  const shard::Refused refused{client::INVALID_ARGUMENT, std::move(message), {}};
  co_await reject_stranger(call, refused);
}

Task<std::string> folded_handle(Call& call, const std::string& typed) {
  absl::StatusOr<std::string> handle = gateway::fold_handle(typed, call.limits());
  if (!handle.ok()) co_await reject_argument(call, std::string(handle.status().message()));
  co_return *std::move(handle);
}

Task<> check_new_device(Call& call, const std::string& name, const std::string& hash) {
  const absl::Status status = gateway::check_device_name(name, call.limits());
  if (!status.ok()) co_await reject_argument(call, std::string(status.message()));
  if (hash.size() != bounds::digest_bytes)
    co_await reject_argument(call, "secret_hash must be the 32-byte BLAKE2b-256 of the device's secret");
}

// Makes one read whether or not the account exists, so that the time does not tell.
Task<Credential> credential_of_owner(Call& call, UserId owner, const std::string& handle) {
  Query query(shard_of_handle(handle, call.shards()));
  query.account = OwnerOf{handle};
  if (owner) {
    query.shard = shard_of(owner, call.shards());
    query.account = CredentialOf{owner};
  }
  Result result = co_await call.ask(std::move(query));
  co_return std::move(result.credential);
}

Task<Result> try_account_command(Call& call, UserId user, log::Command command) {
  const bool adds_device = command.has_create_account() || command.has_add_device();
  Query query(shard_of(user, call.shards()));
  query.account = std::move(command);
  Result result = co_await call.try_ask(std::move(query));
  if (result.ok() && adds_device && !result.device)
    co_await call.fail(client::INTERNAL, "another node sent an unexpected response");
  co_return result;
}

Task<Result> commit_account_command(Call& call, UserId user, log::Command command) {
  Result result = co_await try_account_command(call, user, std::move(command));
  if (!result.ok()) co_await call.fail(result.frame.error());
  co_return result;
}

void describe_login(UserId user, DeviceId device, const std::string& handle, Login& response) {
  response.set_user(user.value());
  response.set_device(static_cast<std::uint32_t>(device.value()));
  response.set_handle(handle);
}

// -------------------------------------------------------------------------------------------------------- registration

std::optional<shard::Refused> refuse_registration(const AccountPolicy& policy, const RegisterRequest& request) {
  if (!policy.password_login) return shard::passwords_disabled();
  if (policy.registration == Registration::Closed) {
    return shard::refused_for(client::ErrorDetails::REGISTRATION_CLOSED, client::PERMISSION_DENIED,
                              "registration is closed on this server: ask an administrator to create your account");
  }
  if (policy.registration == Registration::Invite && request.invitation().empty()) {
    return shard::refused_for(client::ErrorDetails::INVITATION_REQUIRED, client::PERMISSION_DENIED,
                              "registration on this server requires an invitation: ask an administrator for a link");
  }
  return std::nullopt;
}

// If the handle is taken, the command fails with ALREADY_EXISTS, unless the account's first device has this secret.
log::Command create_account_command(const RegisterRequest& request, const std::string& handle, UserId user,
                                    std::string credential = "!") {
  log::Command command;
  log::CreateAccount& create = *command.mutable_create_account();
  create.set_handle(handle);
  create.set_user(user.value());
  create.set_credential(std::move(credential));
  create.set_device_name(request.device_name());
  create.set_secret_hash(request.secret_hash());
  return command;
}

// Commits a CreateAccount for a new user ID. Without `origin`, it writes no entry to the access log.
Task<Result> register_account(Call& call, log::Command creation, std::optional<std::string> origin) {
  const std::string handle = creation.create_account().handle();
  for (int round = 0; round < handle_rounds_max; ++round) {
    const UserId user = co_await new_user_id(call, cell_for_new_account(call), handle);
    const UserId owner = co_await claim_handle(call, handle, user);
    const UserId target = owner ? owner : user;  // the owner's shard recognizes a retry
    log::Command command = creation;
    command.mutable_create_account()->set_user(target.value());
    if (origin) add_access_entry(call, command, shard_of(target, call.shards()), "account.register", handle, *origin);
    Result result = co_await try_account_command(call, target, std::move(command));
    if (result.ok()) co_return result;
    const bool has_lost_claim = result.code() == client::ALREADY_EXISTS && !owner && call.cells().has_added();
    if (!has_lost_claim) co_await call.fail(result.frame.error());
  }
  co_await give_up_on_handle(call, handle);
  co_return Result();
}

// Makes one read whether or not the account exists.
Task<bool> has_first_device(Call& call, UserId owner, const std::string& handle, const std::string& hash) {
  const std::string key =
      owner ? keys::device(shard_of(owner, call.shards()), owner, DeviceId(1)) : handle_key(call, handle);
  const std::string row = co_await get_row(call, key);
  const bool has_secret = equal_in_constant_time(decode<state::Device>(row).secret_hash(), hash);
  co_return has_secret&& bool{owner};
}

// Returns the owner of the handle. Without a usable invitation, only the retry of a successful registration gets past
// this function, and everyone else gets the same error whether or not the handle is taken.
Task<UserId> admit_by_invitation(Call& call, const RegisterRequest& request, const std::string& handle) {
  const InvitationCheck invitation = co_await check_invitation(call, request.invitation(), handle);
  const UserId owner = co_await owner_of_handle(call, handle);
  if (!invitation.refusal || (invitation.is_reserved && !owner)) co_return owner;
  const bool is_retry = co_await has_first_device(call, owner, handle, request.secret_hash());
  if (!is_retry) co_await call.fail(*invitation.refusal);
  co_return owner;
}

Task<UserId> admit_registration(Call& call, const RegisterRequest& request, const std::string& handle) {
  if (call.policy().registration == Registration::Invite) return admit_by_invitation(call, request, handle);
  return owner_of_handle(call, handle);
}

// While registration is open, an invitation matters only if it is valid and has groups.
Task<bool> uses_invitation(Call& call, const RegisterRequest& request, const std::string& handle) {
  if (call.policy().registration == Registration::Invite) co_return true;
  if (request.invitation().empty() || call.context.level < levels::organizations) co_return false;
  const InvitationCheck invitation = co_await check_invitation(call, request.invitation(), handle);
  co_return !invitation.groups.empty() && (!invitation.refusal || invitation.is_reserved);
}

// The handle is taken. Only a retry gets a password hashed, and that counts as a guess by the holder of a token.
Task<> repeat_registration(Call& call, const RegisterRequest& request, const std::string& handle, UserId owner,
                           Login& response) {
  const Result repeated = co_await commit_account_command(call, owner, create_account_command(request, handle, owner));
  const Credential stored = co_await credential_of_owner(call, repeated.user, handle);
  const PasswordAttempt attempt{repeated.user, handle, stored.credential, true};
  const bool is_right = co_await is_password_right(call, attempt);
  if (!is_right) {
    co_await call.fail(client::ALREADY_EXISTS,
                       "this account was created with a different password: log in with that password");
  }
  describe_login(repeated.user, repeated.device, handle, response);
}

// -------------------------------------------------------------------------------------------------------------- logins

struct SecondFactor {
  log::AccountChange::TotpCode code;  // without a hash if the request has none
  bool is_recovery_code = false;
};

SecondFactor second_factor_of(Call& call, const std::string& typed) {
  SecondFactor factor;
  if (typed.empty()) return factor;
  factor.code.set_code_hash(shard::totp_code_hash(typed));
  factor.code.set_request(call.random().next_64());
  factor.is_recovery_code = shard::is_recovery_code(typed);
  return factor;
}

// Wrong codes have their own limit, which the command enforces.
Task<> prove_second_factor(Call& call, UserId user, const std::string& handle, const SecondFactor& factor) {
  if (factor.code.code_hash().empty()) {
    co_await call.fail(shard::refused_for(client::ErrorDetails::TOTP_REQUIRED, client::UNAUTHENTICATED,
                                          "this account requires a code from its authenticator app: enter one, or "
                                          "upgrade your client if it does not ask"));
  }
  AccountEdit edit(call, user);
  *edit->mutable_totp_code() = factor.code;
  if (factor.is_recovery_code) add_access_entry(call, edit.query, "totp.recovery_code", handle);
  const Result result = co_await call.try_ask(edit.query);
  if (result.ok()) co_return;
  client::Error error = result.frame.error();
  if (error.details().reason() == client::ErrorDetails::TOTP_INVALID)
    note_failed_login(call, handle, true, "wrong code");
  if (error.code() == client::RESOURCE_EXHAUSTED) note_failed_login(call, handle, true, "too many attempts");
  if (error.code() == client::ABORTED) error.set_code(client::UNAVAILABLE);  // the request itself has not been applied
  co_await call.fail(std::move(error));
}

Task<std::string> admit_login(Call& call, const std::string& typed_handle) {
  if (!call.policy().password_login) co_await reject_stranger(call, shard::passwords_disabled());
  std::string handle = co_await folded_handle(call, typed_handle);
  co_return handle;
}

Task<ProvenAccount> prove_account(Call& call, const std::string& handle, const SecondFactor& factor) {
  const auto rate =
      gateway::Rate::per_token_ms(call.limits().login_address_burst, call.limits().login_address_refill_ms);
  co_await call.charge_per_address(LimitId::login_address_burst, rate, "logins from this IP address");
  const UserId owner = co_await holder_of_handle(call, handle);  // a mere reservation has no credential
  const Credential stored = co_await credential_of_owner(call, owner, handle);
  const PasswordAttempt attempt{owner, handle, stored.credential, false};
  const bool is_right = co_await is_password_right(call, attempt);
  if (!is_right) co_await call.fail(client::UNAUTHENTICATED, "the handle or the password is wrong");
  CHASQUI_ASSERT(owner, "only an account has a right password");
  if (stored.is_suspended) {
    note_failed_login(call, handle, true, "suspended");
    co_await call.fail(shard::account_suspended());
  }
  co_await call.stop_if_abandoned();
  if (stored.has_totp) co_await prove_second_factor(call, owner, handle, factor);
  ProvenAccount proven{owner, shard::credential_hash(stored.credential)};
  co_return proven;
}

}  // namespace

Task<> sign_up(Call& call, const RegisterRequest& request, Login& response) {
  const std::optional<shard::Refused> refused = refuse_registration(call.policy(), request);
  if (refused) co_await reject_stranger(call, *refused);
  const std::string handle = co_await folded_handle(call, request.handle());
  const absl::Status is_free = check_unreserved(handle);
  if (!is_free.ok()) co_await reject_argument(call, std::string(is_free.message()));
  co_await check_new_device(call, request.device_name(), request.secret_hash());
  const auto rate = gateway::Rate::per_token_ms(call.limits().registration_address_burst,
                                                call.limits().registration_address_refill_ms);
  co_await call.charge_per_address(LimitId::registration_address_burst, rate, "sign-ups from this IP address");

  const UserId owner = co_await admit_registration(call, request, handle);
  if (owner) {
    co_await repeat_registration(call, request, handle, owner, response);
    co_return;
  }
  co_await check_new_password(call, handle);
  std::string credential = co_await hash_new_password(call);
  std::string origin;
  std::vector<std::string> groups;
  const bool is_invited = co_await uses_invitation(call, request, handle);
  if (is_invited) {
    // The use is counted before the account exists, so an invitation never admits too many. It is counted as late as
    // possible, and not at all if someone has taken the handle in the meantime.
    const UserId rival = co_await owner_of_handle(call, handle);
    if (!rival) {
      const RedeemedInvitation redeemed = co_await redeem_invitation(call, request.invitation(), handle);
      origin = "invitation " + absl::BytesToHexString(redeemed.id);
      groups = redeemed.groups;
    }
  }
  log::Command command = create_account_command(request, handle, UserId(), std::move(credential));
  for (const std::string& group : groups) command.mutable_create_account()->add_groups(group);
  const Result created = co_await register_account(call, std::move(command), origin);
  co_await await_automatic_groups(call, created.user);
  describe_login(created.user, created.device, handle, response);
}

Task<> provision(Call& call) {
  CHASQUI_ASSERT(call.input.is_operator, "only the operator creates accounts without a password or a rate limit");
  const auto& request = static_cast<const RegisterRequest&>(*call.input.request);
  const std::string handle = co_await folded_handle(call, request.handle());
  co_await check_new_device(call, request.device_name(), request.secret_hash());
  const Result created =
      co_await register_account(call, create_account_command(request, handle, UserId()), std::nullopt);
  const auto response = std::make_shared<Login>();
  describe_login(created.user, created.device, handle, *response);
  call.response = response;
}

Task<> log_in(Call& call, const LoginRequest& request, Login& response) {
  const std::string handle = co_await admit_login(call, request.handle());
  co_await check_new_device(call, request.device_name(), request.secret_hash());
  SecondFactor factor = second_factor_of(call, request.totp());
  // A client that retries its login has the same device secret, and may repeat the code.
  factor.code.set_request(first_8(view(blake2b_256(request.secret_hash(), factor.code.code_hash()))));
  const ProvenAccount account = co_await prove_account(call, handle, factor);

  log::Command command;
  log::AddDevice& add = *command.mutable_add_device();
  add.set_user(account.user.value());
  add.set_device_name(request.device_name());
  add.set_secret_hash(request.secret_hash());
  add.set_verified_credential(account.credential);
  add.set_expired_before_ms(call.policy().expired_before_ms(call.now().wall));
  add.set_ends_device(request.ends_device());
  add_access_entry(call, command, shard_of(account.user, call.shards()), "login.password", handle,
                   request.device_name());
  const Result added = co_await commit_account_command(call, account.user, std::move(command));
  describe_login(account.user, added.device, handle, response);
}

Task<> change_password(Call& call, const ChangePasswordRequest& request, Login& response) {
  const std::string handle = co_await admit_login(call, request.handle());
  co_await check_new_password(call, handle);
  const SecondFactor factor = second_factor_of(call, request.totp());
  const ProvenAccount account = co_await prove_account(call, handle, factor);
  std::string credential = co_await hash_new_password(call);

  log::Command command;
  log::SetCredential& change = *command.mutable_set_credential();
  change.set_user(account.user.value());
  change.set_credential(std::move(credential));
  change.set_verified_credential(account.credential);
  change.set_keeps_device(request.keeps_device());
  add_access_entry(
      call, command, shard_of(account.user, call.shards()), "password.change", handle,
      request.keeps_device() != 0 ? absl::StrCat("logged out all but device ", request.keeps_device()) : "");
  co_await commit_account_command(call, account.user, std::move(command));
  describe_login(account.user, DeviceId(), handle, response);
}

Task<> delete_account(Call& call, const DeleteAccountRequest& request, Login& response) {
  const std::string handle = co_await admit_login(call, request.handle());
  SecondFactor factor = second_factor_of(call, request.totp());
  if (request.is_trial()) factor.code.set_purpose(log::AccountChange::TotpCode::DRY_RUN);
  const ProvenAccount account = co_await prove_account(call, handle, factor);
  describe_login(account.user, DeviceId(), handle, response);
  if (request.is_trial()) co_return;

  log::Command command;
  log::DeleteAccount& deletion = *command.mutable_delete_account();
  deletion.set_user(account.user.value());
  deletion.set_verified_credential(account.credential);
  deletion.set_leaves_groups(true);
  add_access_entry(call, command, shard_of(account.user, call.shards()), "account.delete", handle);
  co_await commit_account_command(call, account.user, std::move(command));
}

void note_account_request(const ApiCall& request, const ApiAnswer& answer, Outputs& out) {
  if (!request.request || answer.code == client::CANCELLED) return;
  const auto operation = static_cast<Operation>(request.operation);
  if (answer.code != client::OK) {
    if (decode<client::ErrorDetails>(answer.details).reason() == client::ErrorDetails::DEVICE_LIMIT)
      out.emplace_back(limit_reached(LimitId::devices_max));
    if (operation != Operation::sign_up) out.emplace_back(Note{NoteKind::LoginRefused, {}, {}, answer.code, 0});
    return;
  }
  NoteKind kind = NoteKind::AccountCreated;
  if (operation == Operation::log_in) kind = NoteKind::DeviceAdded;
  if (operation == Operation::change_password) kind = NoteKind::PasswordChanged;
  if (operation == Operation::delete_account) {
    if (static_cast<const DeleteAccountRequest&>(*request.request).is_trial()) return;
    kind = NoteKind::AccountDeleted;
  }
  const auto& login = static_cast<const Login&>(*answer.response);
  out.emplace_back(Note{kind, {}, {}, login.user(), login.device()});
}

}  // namespace chasqui::api
