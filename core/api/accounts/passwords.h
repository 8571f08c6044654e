// Verifies and sets passwords. The node's owner holds them, and the core sees only credentials and verdicts.
//
// Wrong passwords count against login_failure_burst for the account and the sender's address, whichever route they come
// by, so a stranger cannot lock out a user at another address. If the sender has also proved that it holds a token of
// the account, they count for all of the account's tokens too, so a stolen token gains nothing from other addresses.
#pragma once

#include <string>

#include "core/api/call.h"

namespace chasqui::api {

struct PasswordAttempt {
  UserId user;  // 0: there is no such account
  std::string handle;
  std::string credential;
  bool has_token = false;
};

// Takes as long for an account that does not exist or has no password. Fails the call with RESOURCE_EXHAUSTED after too
// many wrong passwords, or if too many are waiting to be hashed.
Task<bool> is_password_right(Call& call, const PasswordAttempt& attempt);

// Fails the call with the reason COMMON_PASSWORD if the request's new password is easy to guess. Call it before you use
// up a code, a link or an invitation.
Task<> check_new_password(Call& call, const std::string& handle);
// Returns the credential for the request's new password.
Task<std::string> hash_new_password(Call& call);

}  // namespace chasqui::api
