#include "core/node/accounts/accounts.h"

#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/api/entry_points.h"
#include "core/base/address.h"
#include "core/base/check.h"
#include "core/base/digest.h"
#include "core/base/keys.h"
#include "core/base/text.h"
#include "core/gateway/content.h"
#include "core/shard/access.h"

namespace chasqui {
namespace {

using gateway::Rate;

constexpr char wrong_login[] = "the handle or the password is wrong";
constexpr char no_password[] = "!";  // a credential that no password verifies against

using Body = decltype(HttpCall::body);

template <class Call>
concept AddsDevice = requires(const Call& call) { call.secret_hash; };

std::string_view name_of(const Body& body) {
  return std::visit(
      [](const auto& call) -> std::string_view {
        if constexpr (AddsDevice<std::decay_t<decltype(call)>>) return call.device_name;
        return {};
      },
      body);
}
// Of the device that the call adds; nullptr: it adds none.
const std::string* secret_hash_of(const Body& body) {
  return std::visit(
      [](const auto& call) -> const std::string* {
        if constexpr (AddsDevice<std::decay_t<decltype(call)>>) return &call.secret_hash;
        return nullptr;
      },
      body);
}
const std::string& handle_of(const Body& body) {
  return std::visit([](const auto& call) -> const std::string& { return call.handle; }, body);
}

// It goes through only with the account's password.
bool shows_password(const Body& body) {
  return std::holds_alternative<LoginCall>(body) || std::holds_alternative<ChangePasswordCall>(body) ||
         std::holds_alternative<DeleteAccountCall>(body);
}

// nullopt: nothing has changed.
std::optional<NoteKind> note_of(const Body& body) {
  if (std::holds_alternative<LoginCall>(body)) return NoteKind::DeviceAdded;
  if (std::holds_alternative<ChangePasswordCall>(body)) return NoteKind::PasswordChanged;
  const auto* deletion = std::get_if<DeleteAccountCall>(&body);
  if (deletion == nullptr) return NoteKind::AccountCreated;
  return deletion->is_trial ? std::nullopt : std::optional(NoteKind::AccountDeleted);
}

std::string failures_key(const std::string& handle, const Address& address) {
  return absl::StrCat(handle, "/", text({reinterpret_cast<const char*>(address.data()), address.size()}));
}

}  // namespace

void Accounts::answer_call(CallId id, HttpAnswer answer, Outputs& out) {
  Call* call = calls_.find(id);
  if (call == nullptr) return;  // abandoned
  if (answer.code == 0) {
    answer.handle = call->handle;
    if (const auto kind = note_of(call->body)) {
      out.push_back(Note{*kind, {}, {}, answer.user.value(), answer.device.value()});
    }
  }
  const bool was_wrong = answer.code == client::UNAUTHENTICATED;
  if (call->is_guess && !was_wrong) {
    login_failures_.at(failures_key(call->handle, call->address)).give_back(failure_rate());
  }
  answer.call = id;
  calls_.erase(id);
  out.push_back(std::move(answer));
}

// Who waits no longer has guessed only if his password was looked at: of one that came too late for a server that is
// in trouble nothing is known.
void Accounts::abandoned(CallId id) {
  const Call* call = calls_.find(id);
  if (call == nullptr) return;
  if (call->is_guess && !call->is_hashed) {
    login_failures_.at(failures_key(call->handle, call->address)).give_back(failure_rate());
  }
  calls_.erase(id);
}

void Accounts::refuse_call(CallId id, client::Code code, std::string message, Outputs& out,
                           std::uint32_t retry_after_ms, std::string details) {
  if (client::ErrorDetails parsed;
      parsed.ParseFromString(details) && parsed.reason() == client::ErrorDetails::DEVICE_LIMIT) {
    out.push_back(limit_reached(LimitId::devices_max));
  }

  HttpAnswer answer;
  answer.details = std::move(details);
  answer.code = static_cast<std::uint32_t>(code);
  answer.message = std::move(message);
  answer.retry_after_ms = retry_after_ms;
  const Call* call = calls_.find(id);
  if (call != nullptr && shows_password(call->body)) {
    out.push_back(Note{NoteKind::LoginRefused, {}, {}, static_cast<std::uint64_t>(code), 0});
  }
  answer_call(id, std::move(answer), out);
}

void Accounts::asked(Now now, HttpCall& in, Outputs& out) {
  if (calls_.contains(in.call)) return;
  Call call;
  call.address = in.address;
  call.body = std::move(in.body);
  call.invitation = std::move(in.invitation);
  call.totp = std::move(in.totp);
  calls_.insert(in.call, call);
  if (calls_.size() > node_.limits().calls_max) {
    out.push_back(limit_reached(LimitId::calls_max));

    return refuse_call(in.call, client::RESOURCE_EXHAUSTED, "too many requests are in flight: try again", out, 1'000);
  }
  if (const auto refused = refuse_by_policy(call)) return refuse_call(in.call, *refused, out);
  const auto handle = gateway::fold_handle(handle_of(call.body), node_.limits());
  const absl::Status name = gateway::check_device_name(name_of(call.body), node_.limits());
  if (!handle.ok() || !name.ok()) {
    const absl::Status bad = handle.ok() ? name : handle.status();
    return refuse_call(in.call, client::INVALID_ARGUMENT, std::string(std_view(bad.message())), out);
  }
  const std::string* secret_hash = secret_hash_of(call.body);
  if (secret_hash != nullptr && secret_hash->size() != bounds::digest_bytes) {
    return refuse_call(in.call, client::INVALID_ARGUMENT,
                       "secret_hash must be the 32-byte BLAKE2b-256 of the device's secret", out);
  }
  Call& kept = *calls_.find(in.call);
  kept.handle = *handle;
  const bool login = shows_password(kept.body);
  if (!std::holds_alternative<ProvisionCall>(kept.body) && !is_loopback(in.address)) {
    const Rate rate =
        login ? Rate::per_token_ms(node_.limits().login_address_burst, node_.limits().login_address_refill_ms)
              : Rate::per_token_ms(node_.limits().registration_address_burst,
                                   node_.limits().registration_address_refill_ms);
    gateway::Bucket& bucket = (login ? logins_ : registrations_).at(in.address);
    if (!bucket.take(now.mono, rate)) {
      out.push_back(limit_reached(login ? LimitId::login_address_burst : LimitId::registration_address_burst));

      return refuse_call(in.call, client::RESOURCE_EXHAUSTED, "too many requests from this IP address: try again later",
                         out, bucket.wait_ms(now.mono, rate));
    }
  }
  // Before the password is looked at: else many guesses that come at once would all be.
  if (login) {
    gateway::Bucket& failures = login_failures_.at(failures_key(kept.handle, kept.address));
    if (!failures.take(now.mono, failure_rate())) {
      out.push_back(limit_reached(LimitId::login_failure_burst));

      return refuse_call(in.call, client::RESOURCE_EXHAUSTED,
                         "too many failed logins for this account: try again later", out,
                         failures.wait_ms(now.mono, failure_rate()));
    }
    kept.is_guess = true;
  }
  ask(now, in.call, router().of_handle(kept.handle).shard, OwnerOf{kept.handle}, out);
}

// --------------------------------------------------------------------------------------------------- create, log in

void Accounts::ask(Now now, CallId id, ShardId shard, AskedOfShard what, Outputs& out) {
  const MonoTime deadline = now.mono + milliseconds(static_cast<std::int64_t>(node_.limits().deadline_ms_max));
  const bool is_question = !std::holds_alternative<log::Command>(what);
  node_.ask_shard(now, shard, deadline,
                  ShardAsk{std::move(what),
                           [this, id, is_question](Now then, Outcome& outcome, Outputs& more) {
                             answered(then, id, is_question, outcome, more);
                           }},
                  out);
}

void Accounts::answered(Now now, CallId id, bool is_question, Outcome& what, Outputs& out) {
  Call* call = calls_.find(id);
  if (call == nullptr) return;  // abandoned
  if (auto* refusal = std::get_if<gateway::Refusal>(&what)) {
    // Nothing was to be stored by a question.
    if (refusal->code == client::ABORTED && is_question) {
      refusal->code = client::UNAVAILABLE;
    }
    return refuse_call(id, refusal->code, refusal->message, out, refusal->retry_after_ms, refusal->details);
  }
  if (const auto* owner = std::get_if<HandleOwner>(&what)) return handle_found(now, id, *call, owner->user, out);
  if (auto* found = std::get_if<Credential>(&what)) {
    call->verified_credential = shard::credential_hash(found->credential);
    call->needs_totp = found->has_totp;
    call->is_suspended = found->is_suspended;
    // Without an account: as long as a real one takes.
    call->is_hashed = true;
    out.push_back(PasswordWork{id, PasswordWork::Kind::Verify, std::move(found->credential)});
    return;
  }
  if (const auto* created = std::get_if<shard::AccountCreated>(&what)) {
    if (std::holds_alternative<CreateAccountCall>(call->body) && call->is_taken) {
      call->user = created->user;
      call->made_before = created->device;
      return ask_credential(now, id, *call, out);
    }
    HttpAnswer done;
    done.user = created->user;
    done.device = created->device;
    return answer_call(id, std::move(done), out);
  }
  if (std::holds_alternative<CommandTaken>(what) && std::exchange(call->needs_totp, false))
    return authenticated(now, id, *call, out);
  if (std::holds_alternative<CommandTaken>(what) && call->is_proven) return answer_proven(id, *call, out);
  refuse_call(id, client::INTERNAL, "another node sent an unexpected response", out);
}

void Accounts::ask_credential(Now now, CallId id, const Call& call, Outputs& out) {
  ask(now, id, router().of_user(call.user).shard, CredentialOf{call.user}, out);
}

void Accounts::handle_found(Now now, CallId id, Call& call, UserId owner, Outputs& out) {
  call.user = owner;
  if (shows_password(call.body)) {
    if (!is_valid(owner) || !owner) {
      call.user = UserId();
      call.is_hashed = true;
      out.push_back(PasswordWork{id, PasswordWork::Kind::Verify, ""});
      return;
    }
    return ask_credential(now, id, call, out);
  }
  // Hashing costs 64 MiB and a tenth of a second: not for a handle that is taken, unless this may be a retry. The
  // command decides whether it is one, by the same device; no credential is needed for that.
  call.is_taken = bool{owner};
  if (owner) return propose_account(now, id, call, no_password, out);
  call.user = api::new_user_id(random_, call.handle, tasks_.context().config.shards);
  if (std::holds_alternative<ProvisionCall>(call.body)) return propose_account(now, id, call, no_password, out);
  admit_registration(id, call, out);
}

void Accounts::propose_account(Now now, CallId id, Call& call, std::string credential, Outputs& out) {
  CHASQUI_ASSERT(secret_hash_of(call.body) != nullptr, "an account begins with a device");
  log::Command command;
  log::CreateAccount& create = *command.mutable_create_account();
  create.set_handle(call.handle);
  create.set_user(call.user.value());
  create.set_credential(std::move(credential));
  create.set_device_name(std::string(name_of(call.body)));
  create.set_secret_hash(*secret_hash_of(call.body));
  ask(now, id, router().of_user(call.user).shard, std::move(command), out);
}

void Accounts::hashed(Now now, PasswordHashed& in, Outputs& out) {
  Call* call = calls_.find(in.call);
  if (call == nullptr) return;
  call->is_hashed = false;
  if (in.result == PasswordHashed::Result::Overloaded) {
    out.push_back(limit_reached(LimitId::passwords_waiting_max));

    return refuse_call(in.call, client::RESOURCE_EXHAUSTED, "too many logins are in progress: try again", out, 2'000);
  }
  if (call->made_before) {
    if (in.result != PasswordHashed::Result::Done) {
      return refuse_call(in.call, client::ALREADY_EXISTS,
                         "this account was created with a different password: log in with that password", out);
    }
    HttpAnswer done;
    done.user = call->user;
    done.device = call->made_before;
    return answer_call(in.call, std::move(done), out);
  }
  if (std::holds_alternative<CreateAccountCall>(call->body) || call->is_proven) {
    if (in.result == PasswordHashed::Result::Wrong || in.credential.empty()) {
      return refuse_call(in.call, client::INTERNAL, "the password could not be hashed", out);
    }
    if (call->is_proven) return change_password(now, in.call, *call, std::move(in.credential), out);
    return propose_account(now, in.call, *call, std::move(in.credential), out);
  }
  const bool is_wrong = in.result == PasswordHashed::Result::Wrong;
  if (is_wrong || !call->user) return refuse_call(in.call, client::UNAUTHENTICATED, wrong_login, out);
  // Wrong codes have their own limit.
  if (call->needs_totp && std::exchange(call->is_guess, false))
    login_failures_.at(failures_key(call->handle, call->address)).give_back(failure_rate());
  check_second_factor(now, in.call, *call, out);
}

void Accounts::authenticated(Now now, CallId id, Call& call, Outputs& out) {
  if (std::holds_alternative<LoginCall>(call.body)) return propose_device(now, id, call, out);
  call.is_proven = true;
  const auto* deletion = std::get_if<DeleteAccountCall>(&call.body);
  if (deletion != nullptr && deletion->is_trial) return answer_proven(id, call, out);
  if (deletion != nullptr) return delete_account(now, id, call, out);
  out.push_back(PasswordWork{id, PasswordWork::Kind::Hash, ""});
}

Rate Accounts::failure_rate() const {
  return Rate::per_token_ms(node_.limits().login_failure_burst, node_.limits().login_failure_refill_ms);
}

void Accounts::propose_device(Now now, CallId id, Call& call, Outputs& out) {
  CHASQUI_ASSERT(call.user, "a device is added to an account that was found");
  log::Command command;
  log::AddDevice& add = *command.mutable_add_device();
  add.set_user(call.user.value());
  add.set_device_name(std::string(name_of(call.body)));
  add.set_secret_hash(*secret_hash_of(call.body));
  add.set_verified_credential(call.verified_credential);
  add.set_expired_before_ms(node_.policy().expired_before_ms(now.wall));
  add.set_ends_device(static_cast<std::uint32_t>(std::get<LoginCall>(call.body).ends_device.value()));
  ask(now, id, router().of_user(call.user).shard, std::move(command), out);
}

void Accounts::answer_proven(CallId id, const Call& call, Outputs& out) {
  HttpAnswer done;
  done.user = call.user;
  answer_call(id, std::move(done), out);
}

void Accounts::change_password(Now now, CallId id, const Call& call, std::string credential, Outputs& out) {
  CHASQUI_ASSERT(call.is_proven, "only the old password sets a new one");
  CHASQUI_ASSERT(!credential.empty(), "which was hashed");
  log::Command command;
  log::SetCredential& change = *command.mutable_set_credential();
  change.set_user(call.user.value());
  change.set_credential(std::move(credential));
  change.set_verified_credential(call.verified_credential);
  change.set_keeps_device(static_cast<std::uint32_t>(std::get<ChangePasswordCall>(call.body).keeps_device.value()));
  ask(now, id, router().of_user(call.user).shard, std::move(command), out);
}

void Accounts::delete_account(Now now, CallId id, const Call& call, Outputs& out) {
  CHASQUI_ASSERT(call.is_proven, "only its password ends an account");
  log::Command command;
  command.mutable_delete_account()->set_user(call.user.value());
  command.mutable_delete_account()->set_verified_credential(call.verified_credential);
  command.mutable_delete_account()->set_leaves_groups(true);
  ask(now, id, router().of_user(call.user).shard, std::move(command), out);
}

void Accounts::check_invariants() const {
  CHASQUI_ASSERT(calls_.size() <= node_.limits().calls_max, "one more call is refused");
  registrations_.check_invariants();
  logins_.check_invariants();
  login_failures_.check_invariants();
}

}  // namespace chasqui
