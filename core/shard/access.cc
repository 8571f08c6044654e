#include "core/shard/access.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "core/base/digest.h"
#include "core/base/levels.h"
#include "core/base/text.h"

namespace chasqui::shard {

Refused refused_for(client::ErrorDetails::Reason reason, client::Code code, std::string message) {
  client::ErrorDetails details;
  details.set_reason(reason);
  return {code, std::move(message), OutboxSeq(), Seq(), details.SerializeAsString()};
}

Refused account_suspended() {
  return refused_for(client::ErrorDetails::SUSPENDED, client::PERMISSION_DENIED,
                     "this account is suspended: an administrator must restore it first");
}

Refused passwords_disabled() {
  return refused_for(client::ErrorDetails::PASSWORD_LOGIN_DISABLED, client::PERMISSION_DENIED,
                     "passwords are disabled on this server: use single sign-on");
}

Refused reset_link_invalid() {
  return refused_for(
      client::ErrorDetails::LINK_INVALID, client::PERMISSION_DENIED,
      "this password reset link is incomplete, expired or already used: ask an administrator for a new one");
}

std::uint64_t credential_hash(std::string_view credential) {
  return xxh3_64(credential) | 1;
}

bool has_password(const state::Account& account) {
  return account.credential().size() > 1;  // an account without a password has "!"
}

std::optional<Refused> refuse_login(const state::Account& account, std::uint64_t verified_credential,
                                    std::uint32_t level) {
  if (level < levels::administration) return std::nullopt;
  if (account.security().is_suspended()) return account_suspended();
  if (verified_credential == 0 || verified_credential == credential_hash(account.credential())) return std::nullopt;
  return Refused{client::UNAUTHENTICATED, "the password has just been changed: use the new password", {}};
}

std::int64_t login_time_ms(const state::Device& device) {
  return device.login_ms() != 0 ? device.login_ms() : device.created_ms();
}

std::int64_t login_expiry_ms(const state::Device& device, std::uint64_t max_age_s) {
  if (max_age_s == 0 || !device.scopes().empty()) return 0;
  return login_time_ms(device) + static_cast<std::int64_t>(max_age_s) * 1'000;
}

std::optional<Refused> refuse_token(const state::Device& device, std::string_view scope, std::uint64_t max_age_s,
                                    WallTime now) {
  const std::int64_t expiry_ms = login_expiry_ms(device, max_age_s);
  if (expiry_ms != 0 && expiry_ms <= now.ms) {
    return refused_for(client::ErrorDetails::LOGIN_EXPIRED, client::UNAUTHENTICATED,
                       "this login has expired: log in again");
  }
  if (device.scopes().empty() || std::ranges::count(device.scopes(), scope) > 0) return std::nullopt;
  return refused_for(client::ErrorDetails::MISSING_SCOPE, client::PERMISSION_DENIED,
                     scope.empty()
                         ? "a bot's token is not valid here: use a person's login"
                         : absl::StrCat("this token lacks the scope ", text(scope), ": create a token that has it"));
}

bool has_active_webhook(const state::Account& account) {
  return account.security().has_webhook() && !account.security().is_suspended();
}

}  // namespace chasqui::shard
