#include "core/shard/embedded.h"

#include <algorithm>
#include <tuple>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/levels.h"
#include "core/shard/access.h"
#include "core/shard/devices.h"

namespace chasqui::shard {

Refused only_application_logs_in() {
  return {client::FAILED_PRECONDITION,
          "this is an embedded account, which cannot have a password, an identity, a role or linked devices: log in "
          "through its application, or use an ordinary account",
          {}};
}

bool exceeds_embedding(const state::Security& security) {
  return security.application() != 0 && (security.is_admin() || security.is_bot() || !security.identity().empty() ||
                                         security.has_totp() || security.has_reset_link());
}

std::optional<Refused> refuse_embedded_login(const state::Account& account, const log::AddDevice& command) {
  if (!command.has_embedded()) return is_embedded(account) ? std::optional(only_application_logs_in()) : std::nullopt;
  const log::EmbeddedLogin& login = command.embedded();
  if (!is_embedded(account) || account.security().application() != login.issuer().user())
    return Refused{client::PERMISSION_DENIED, "an application can log in only the accounts that it has created", {}};
  if (login.lasts_s() == 0 || login.lasts_s() > embedded_login_s_max || command.linked_by() != 0) {
    return Refused{client::INVALID_ARGUMENT,
                   absl::StrCat("an embedded login lasts 1 to ", embedded_login_s_max, " seconds, and is not linked"),
                   {}};
  }
  return std::nullopt;
}

std::optional<Refused> refuse_application_change(const ShardView& view, const state::Account& account,
                                                 const log::AccountChange& change) {
  const bool needs_level = change.by_application() || change.has_set_confined() || change.has_revoke_all() ||
                           change.least_mode() == state::MODE_CONFINED;
  if (needs_level && view.level() < levels::guests) return Refused{client::UNAVAILABLE, no_embedding_yet, {}};
  if (!change.by_application()) return std::nullopt;
  const state::Security& security = account.security();
  if (!is_embedded(account) || security.application() != change.actor().user())
    return Refused{client::PERMISSION_DENIED, "an application can manage only the accounts that it has created", {}};
  // After a deletion, the same user would get a new account.
  const bool lifts_suspension = change.has_delete_account() || (change.has_set_suspended() && !change.set_suspended());
  if (lifts_suspension && security.is_suspended() && !security.is_suspended_by_application())
    return account_suspended();
  return std::nullopt;
}

void evict_embedded_login(const ShardView& view, const log::AddDevice& command, state::Account& account,
                          Effects& effects) {
  const UserId user(command.user());
  CHASQUI_ASSERT(is_embedded(account) && !account.devices().empty(), "only an application replaces a valid login");
  const auto worth = [&](std::uint32_t id) {
    const state::Device& login = *view.device(user, DeviceId(id));
    CHASQUI_ASSERT(is_embedded_login(login), "each device of an embedded account expires");
    const bool is_valid = login.expires_ms() > view.time().ms;
    const bool is_connected =
        view.level() >= levels::guests && std::ranges::count(command.embedded().connected(), id) > 0;
    const bool keeps_pushes =
        login.push_after_expiry_s() != 0 && login.has_push() && push_expiry_ms(login, 0) > view.time().ms;
    return std::tuple(is_valid && is_connected, keeps_pushes, is_valid, id);
  };
  drop_device(view, user, account, DeviceId(std::ranges::min(account.devices(), {}, worth)), effects);
}

}  // namespace chasqui::shard
