#include "core/shard/embedded.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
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

void evict_embedded_login(const ShardView& view, UserId user, state::Account& account, Effects& effects) {
  CHASQUI_ASSERT(is_embedded(account) && !account.devices().empty(), "only an application replaces a valid login");
  const auto worth = [&](std::uint32_t id) {
    const state::Device& login = *view.device(user, DeviceId(id));
    CHASQUI_ASSERT(is_embedded_login(login), "each device of an embedded account expires");
    return std::pair(login.expires_ms() > view.time().ms, id);
  };
  drop_device(view, user, account, DeviceId(std::ranges::min(account.devices(), {}, worth)), effects);
}

}  // namespace chasqui::shard
