// The ways to get an account and to log in: invitations, reset links, single sign-on and TOTP.
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/base/digest.h"
#include "core/shard/totp.h"
#include "sim/api/base32.h"
#include "sim/api/workload.h"
#include "sim/world/parts.h"

namespace chasqui::sim {

ApiWorkload::Account& ApiWorkload::remember(std::uint64_t id, const std::string& handle, bool is_bot) {
  const auto known = std::ranges::find(accounts_, UserId(id), &Account::id);
  return known != accounts_.end() ? *known : accounts_.emplace_back(Account{UserId(id), handle, is_bot});
}

std::string ApiWorkload::new_secret_hash(const std::string& owner, const char* prefix) {
  return std::string(view(blake2b_256(unique_in(owner, prefix))));
}

void ApiWorkload::call_login(const ApiExchange& exchange, const std::string& secret_hash) {
  clients_.call(exchange, [this, secret_hash](const ApiExchange& done) {
    const auto& login = done.result<api::Login>();
    Account& account = remember(login.user(), login.handle(), false);
    account.tokens.push_back({account.id, DeviceId(login.device()), secret_hash});
    if (done.is<api::RegisterRequest>()) account.passwords.push_back(done.password);
  });
}

void ApiWorkload::create_user() {
  ApiExchange exchange = as_administrator(new_handle("staff"));
  auto& request = exchange.prepare<api::CreateUserRequest>(Operation::create_user);
  request.set_handle(exchange.target);
  request.set_name(any_name());
  request.set_is_admin(dice_.chance(500'000));
  clients_.call(exchange, [this](const ApiExchange& done) {
    const auto& created = done.result<api::CreatedUser>();
    redeem(remember(created.account().id(), done.target, false), created.link().token());
  });
}

// More people than the invitation admits register at the same time.
void ApiWorkload::invite() {
  ApiExchange exchange = as_administrator(unique("invitation"));
  auto& request = exchange.prepare<api::CreateInvitationRequest>(Operation::create_invitation);
  request.set_note(exchange.target);
  request.set_max_uses(static_cast<std::uint32_t>(dice_.roll(1, 2)));
  clients_.call(exchange, [this](const ApiExchange& done) {
    const auto& invitation = done.result<api::Invitation>();
    const std::string& token = invitation.link().token();
    if (dice_.chance(750'000)) {
      for (std::uint32_t i = 0; i <= invitation.max_uses(); ++i) register_with(token);
      return;
    }
    ApiExchange revocation = as_administrator(absl::BytesToHexString(invitation.id()));
    revocation.prepare<api::IdRequest>(Operation::revoke_invitation).set_id(invitation.id());
    clients_.call(revocation, [this, token](const ApiExchange&) { register_with(token); });
    register_with("");
  });
}

void ApiWorkload::register_with(const std::string& invitation) {
  ApiExchange exchange;
  exchange.target = unique("guest");
  exchange.password = unique_in(exchange.target, "password");
  auto& request = exchange.prepare<api::RegisterRequest>();
  request.set_invitation(invitation);
  request.set_secret_hash(new_secret_hash(exchange.target));
  call_login(exchange, request.secret_hash());
}

// A few identities log in concurrently. They claim the same username, or that of an existing account.
void ApiWorkload::sign_on() {
  const std::string username = dice_.chance(500'000) ? any_of(accounts_).handle : "colleague";
  for (std::uint64_t left = dice_.roll(1, 3); left > 0; --left) {
    ApiExchange exchange;
    exchange.target = absl::StrCat("subject ", dice_.roll(1, 3));
    auto& request = exchange.prepare<api::SsoLoginRequest>(Operation::sso_login);
    request.set_code(absl::StrCat(exchange.target, "/", username));
    request.set_device_name("browser");
    request.set_secret_hash(new_secret_hash(exchange.target, "sso"));  // the account may log in by its handle too
    call_login(exchange, request.secret_hash());
  }
}

void ApiWorkload::log_in(Account& account) {
  if (!account.codes.empty() && dice_.chance(400'000)) account.codes.push_back(current_code(account));
  const std::string code = account.codes.empty() || dice_.chance(100'000) ? "" : any_of(account.codes);
  for (int left = code.empty() ? 1 : 2; left > 0; --left) {  // two devices race for one code
    ApiExchange exchange;
    exchange.target = account.handle;
    exchange.password = account.passwords.empty() ? "guess" : usually_last(account.passwords);
    auto& request = exchange.prepare<api::LoginRequest>();
    request.set_secret_hash(new_secret_hash(exchange.target));
    request.set_totp(code);
    call_login(exchange, request.secret_hash());
  }
}

void ApiWorkload::reset_password() {
  Account& account = any_account(false);
  ApiExchange exchange = as_administrator(account.handle);
  about_user<api::UserRequest>(exchange, Operation::issue_reset);
  clients_.call(exchange, [this, &account](const ApiExchange& done) {
    log_in(account);
    redeem(account, done.result<api::Link>().token());
  });
}

// The link is used twice at the same time, and once more afterwards.
void ApiWorkload::redeem(Account& account, const std::string& link) {
  for (int i = 0; i < 2; ++i) {
    ApiExchange exchange;
    exchange.target = account.handle;
    exchange.password = unique_in(exchange.target, "password");
    exchange.prepare<api::ResetPasswordRequest>(Operation::reset_password).set_token(link);
    clients_.call(exchange, [this, &account, exchange](const ApiExchange&) {
      try_old_access(account);
      account.passwords.push_back(exchange.password);
      log_in(account);
      call_later(exchange);
    });
  }
}

std::string ApiWorkload::current_code(const Account& account) const {
  return shard::totp_code(account.totp_secret,
                          static_cast<std::uint64_t>(world_.nodes[0]->now(now()).wall.ms / 30'000));
}

void ApiWorkload::set_up_totp() {
  Account& account = any_account(false);
  ApiExchange begin = as_user(account.id);
  begin.password = account.passwords.empty() ? "guess" : account.passwords.back();
  begin.prepare<api::BeginTotpRequest>(Operation::begin_totp);
  const auto confirmed = [this, &account](const ApiExchange& done) {
    const auto& recovery = done.result<api::RecoveryCodes>();
    account.codes = {done.asked<api::ConfirmTotpRequest>().code(), recovery.codes(0), recovery.codes(1)};
    log_in(account);
  };
  clients_.call(begin, [this, &account, confirmed](const ApiExchange& done) {
    account.totp_secret = from_base32(done.result<api::TotpSetup>().secret());
    ApiExchange confirm = as_user(account.id);
    confirm.target = account.handle;
    confirm.prepare<api::ConfirmTotpRequest>(Operation::confirm_totp).set_code(current_code(account));
    clients_.call(confirm, confirmed);
  });
}

}  // namespace chasqui::sim
