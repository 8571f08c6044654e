#include "core/api/accounts/passwords.h"

#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/api/access_log.h"
#include "core/api/handlers.h"
#include "core/base/check.h"
#include "core/shard/access.h"

namespace chasqui::api {
namespace {

gateway::Rate guess_rate(const Call& call) {
  return gateway::Rate::per_token_ms(call.limits().login_failure_burst, call.limits().login_failure_refill_ms);
}

// A handle contains no slash, so the two kinds of key cannot collide.
std::vector<std::string> guess_keys(const Call& call, const PasswordAttempt& attempt) {
  const Address& address = call.input.address;
  std::vector<std::string> keys{absl::StrCat(attempt.handle, "/", std::string(address.begin(), address.end()))};
  if (attempt.has_token) keys.push_back(attempt.handle);
  return keys;
}

void refund_guess(Call& call, const std::vector<std::string>& keys) {
  for (const std::string& key : keys) call.context.guesses.at(key).give_back(guess_rate(call));
}

// Takes a token from either all buckets or none.
Task<> charge_guess(Call& call, const PasswordAttempt& attempt, const std::vector<std::string>& keys) {
  std::vector<std::string> charged;
  for (const std::string& key : keys) {
    gateway::Bucket& bucket = call.context.guesses.at(key);
    if (!bucket.take(call.now().mono, guess_rate(call))) {
      const std::uint32_t wait_ms = bucket.wait_ms(call.now().mono, guess_rate(call));
      refund_guess(call, charged);
      note_failed_login(call, attempt.handle, bool{attempt.user}, "too many attempts");
      co_await call.fail_at_limit(LimitId::login_failure_burst,
                                  "too many failed logins for this account: try again later", wait_ms);
    }
    charged.push_back(key);
  }
}

Call::Suspension fail_as_overloaded(Call& call) {
  return call.fail_at_limit(LimitId::passwords_waiting_max, "too many passwords are being checked: try again", 2'000);
}

}  // namespace

Task<bool> is_password_right(Call& call, const PasswordAttempt& attempt) {
  co_await call.stop_if_abandoned();
  const std::vector<std::string> keys = guess_keys(call, attempt);
  co_await charge_guess(call, attempt, keys);  // in advance, or concurrent guesses would all be checked
  // The owner would reject the "!" of an account without a password immediately, and so reveal the account.
  std::string credential = attempt.credential.size() > 1 ? attempt.credential : std::string();
  const PasswordHashed verified = co_await call.password_work(PasswordWork::Kind::Verify, std::move(credential));
  if (verified.result == PasswordHashed::Result::Overloaded) {
    refund_guess(call, keys);
    co_await fail_as_overloaded(call);
  }
  const bool is_right = verified.result == PasswordHashed::Result::Done;
  if (!is_right || !attempt.user) {
    const char* cause = attempt.has_token ? "wrong password on a logged-in device" : "wrong password";
    note_failed_login(call, attempt.handle, bool{attempt.user}, attempt.user ? cause : "unknown account");
    co_return false;
  }
  refund_guess(call, keys);
  co_return true;
}

Task<> verify_password(Call& call) {
  CHASQUI_ASSERT(call.caller.id, "a password is verified for an authenticated user");
  const state::Account& account = call.caller.row;
  if (!shard::has_password(account))
    co_await call.fail(client::FAILED_PRECONDITION,
                       "this account has no password: set up a second factor at your identity provider");
  const PasswordAttempt attempt{call.caller.id, account.handle(), account.credential(), true};
  const bool is_right = co_await is_password_right(call, attempt);
  if (!is_right) {
    co_await call.fail(
        shard::refused_for(client::ErrorDetails::WRONG_PASSWORD, client::PERMISSION_DENIED, "the password is wrong"));
  }
}

Task<> check_new_password(Call& call, const std::string& handle) {
  if (!call.input.body || !call.input.body->has_common_password(handle)) co_return;
  co_await call.fail(
      shard::refused_for(client::ErrorDetails::COMMON_PASSWORD, client::INVALID_ARGUMENT,
                         "this password is too easy to guess, because it consists of a common password, "
                         "a simple pattern or the username: choose another, such as a few unrelated words"));
}

Task<std::string> hash_new_password(Call& call) {
  co_await call.stop_if_abandoned();
  PasswordHashed hashed = co_await call.password_work(PasswordWork::Kind::Hash, "");
  if (hashed.result == PasswordHashed::Result::Overloaded) co_await fail_as_overloaded(call);
  if (hashed.result != PasswordHashed::Result::Done || hashed.credential.empty())
    co_await call.fail(client::INTERNAL, "the password could not be hashed: try again");
  co_await call.stop_if_abandoned();
  co_return std::move(hashed.credential);
}

}  // namespace chasqui::api
