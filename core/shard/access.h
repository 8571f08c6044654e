// The rules by which accounts and tokens lose access. The WebSocket, the file routes and the HTTP API share them.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/account_policy.h"
#include "core/base/now.h"
#include "core/base/trust.h"
#include "core/shard/apply.h"
#include "proto/client.pb.h"
#include "proto/state.pb.h"

namespace chasqui::shard {

inline constexpr std::string_view files_scope = "files";
inline constexpr std::string_view admin_scope = "admin";
inline constexpr std::string_view embed_scope = "embed";
inline constexpr std::string_view guests_scope = "guests";
inline constexpr std::string_view scim_scope = "scim";
inline constexpr std::uint32_t device_link_s_max = 600;

[[nodiscard]] Refused refused_for(client::ErrorDetails::Reason reason, client::Code code, std::string message);
[[nodiscard]] Refused account_suspended();
[[nodiscard]] Refused account_deleted();  // of another user than the caller
[[nodiscard]] Refused passwords_disabled();
[[nodiscard]] Refused reset_link_invalid();
[[nodiscard]] Refused device_link_invalid();
[[nodiscard]] Refused token_ended(const state::Device& device);

// Identifies the credential that a password was checked against. Never 0.
[[nodiscard]] std::uint64_t credential_hash(std::string_view credential);
[[nodiscard]] bool has_password(const state::Account& account);
// Whether an application has created the account for one of its own users.
[[nodiscard]] inline bool is_embedded(const state::Account& account) {
  return account.security().application() != 0;
}
[[nodiscard]] inline bool is_embedded_login(const state::Device& device) {
  return device.expires_ms() != 0;
}
[[nodiscard]] inline bool is_confined(const state::Account& bot) {
  return bot.security().application_mode() == state::MODE_CONFINED;
}
[[nodiscard]] AccountKind account_kind(const state::Account& account);

// Refuses a login, password change or deletion that a suspension or a new password has overtaken.
[[nodiscard]] std::optional<Refused> refuse_login(const state::Account& account, std::uint64_t verified_credential,
                                                  std::uint32_t level);

[[nodiscard]] std::int64_t login_time_ms(const state::Device& device);
// Returns 0 if the token never expires.
[[nodiscard]] std::int64_t login_expiry_ms(const state::Device& device, std::uint64_t max_age_s);
// When the device's push notifications end, which an application can set to later than that. 0 likewise means never.
[[nodiscard]] std::int64_t push_expiry_ms(const state::Device& device, std::uint64_t max_age_s);

[[nodiscard]] bool is_link(const state::Device& device);
// A link is usable until it expires, and while the device that issued it is logged in.
[[nodiscard]] bool is_dead_link(const state::Device& device, const state::Account& account, std::int64_t now_ms);

// Whether the policy restricts this device until the account has TOTP.
[[nodiscard]] bool lacks_totp(const state::Device& device, const state::Account& account, const AccountPolicy& policy,
                              bool to_administer);

struct TokenUse {
  std::string_view scope = {};  // what a bot's token needs; empty: only a person's device is accepted
  bool accepts_link = false;
  bool precedes_totp = false;      // it is needed to set up TOTP
  bool lasts_like_pushes = false;  // it is allowed until push_expiry_ms()
};
// Refuses a token with the right secret that has expired, or is not valid for this use. If ends_with_issuer(device),
// the caller must also check that each authority of its issuer holds.
[[nodiscard]] std::optional<Refused> refuse_token(const state::Device& device, const state::Account& account,
                                                  const TokenUse& use, const AccountPolicy& policy, WallTime now);

[[nodiscard]] bool has_scope(const state::Device& device, std::string_view scope);
// Whether a token with this scope has an administrator's power, and therefore ends with its issuer.
[[nodiscard]] bool is_privileged_scope(std::string_view scope);
[[nodiscard]] bool ends_with_issuer(const state::Device& device);
[[nodiscard]] bool is_acting_admin(const state::Security& security);
// `account` is the row of the authority's user, and is empty if that account has been deleted.
[[nodiscard]] bool holds(const state::Authority& authority, const state::Account& account);
// Makes a grant depend on the authorities of `keeper`.
void keep_grant(state::Issuer& issuer, const state::Issuer& keeper);

[[nodiscard]] bool has_active_webhook(const state::Account& account);
// Whether the account is a bot whose events wait for GET /v1/events, provided that its shard has reached level 12.
[[nodiscard]] bool polls_for_events(const state::Account& account);
[[nodiscard]] bool queues_events(const state::Account& account, std::uint32_t level);  // for a webhook or for polls

}  // namespace chasqui::shard
