// Who may register and log in, and which optional services accounts have. All nodes should have the same policy.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "core/base/now.h"

namespace chasqui {

struct AccountPolicy {
  enum class Registration : std::uint8_t { Open, Invite, Closed };
  enum class RequireTotp : std::uint8_t { Nobody, Administrators, Everyone };
  enum class Trust : std::uint8_t { Public, Organization };  // see trust.h

  Registration registration = Registration::Open;
  bool password_login = true;
  bool directory = false;
  Trust trust = Trust::Public;
  std::uint64_t access_log_days = 90;  // 0: entries never expire
  std::uint64_t max_login_age_s = 0;   // 0: no limit
  std::string sso_issuer;              // empty: no single sign-on
  std::string sso_name;
  bool sso_creates_accounts = true;
  bool push = true;
  bool link_previews = false;
  RequireTotp require_totp = RequireTotp::Nobody;
  std::string sso_subject_claim = "sub";
  bool sso_has_groups_claim = false;
  std::vector<std::string> turn_urls = {};  // empty: no calls
  std::string turn_secret = {};
  bool confine_applications = false;  // new ones
  std::vector<std::string> sso_return_urls = {};

  // Logins from before this time have expired. 0: none has.
  [[nodiscard]] std::int64_t expired_before_ms(WallTime now) const {
    return max_login_age_s == 0 ? 0 : now.ms - static_cast<std::int64_t>(max_login_age_s) * 1'000;
  }
};

}  // namespace chasqui
