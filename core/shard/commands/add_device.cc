// A login: one more device, told by its secret's hash, so that a repeated login is the same device. It may end another,
// since a device that is lost cannot log itself out.
#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/bounds.h"
#include "core/base/digest.h"
#include "core/base/few.h"
#include "core/base/levels.h"
#include "core/shard/access.h"
#include "core/shard/commands/commands.h"
#include "core/shard/devices.h"
#include "core/shard/embedded.h"

namespace chasqui::shard {
namespace {

// Released clients parse the text, including its list: 1 "phone", 2 "laptop" (seen 12 days ago)
Refused device_limit(const ShardView& view, UserId user, const state::Account& account) {
  constexpr std::int64_t day_ms = std::int64_t{24} * 3'600 * 1'000;
  std::string list;
  client::ErrorDetails details;
  details.set_reason(client::ErrorDetails::DEVICE_LIMIT);
  for (const std::uint32_t id : account.devices()) {
    const state::Device* device = view.device(user, DeviceId(id));
    if (device == nullptr) continue;
    const std::int64_t seen_ms = std::max(device->created_ms(), device->last_seen_ms());
    const std::int64_t days = (view.time().ms - seen_ms) / day_ms;
    absl::StrAppend(&list, list.empty() ? "" : ", ", id, " \"", device->name(), "\"");
    if (days > 0) absl::StrAppend(&list, " (seen ", days, days == 1 ? " day ago)" : " days ago)");
    client::DeviceInfo& listed = *details.add_devices();
    listed.set_device(id);
    listed.set_name(device->name());
    listed.set_last_seen_ms(seen_ms);
  }
  std::string message =
      absl::StrCat("this account has ", account.devices_size(),
                   " devices, the most there may be: log in again and name one to be logged out: ", list);
  return {client::RESOURCE_EXHAUSTED, std::move(message), OutboxSeq(), Seq(), details.SerializeAsString()};
}

// The checks of level 11, for a secret that no device of the account has.
std::optional<Refused> refuse_grant(const ShardView& view, const state::Account& account,
                                    const log::AddDevice& command) {
  const UserId user(command.user());
  if (!command.verified_identity().empty() && command.verified_identity() != account.security().identity())
    return Refused{client::PERMISSION_DENIED, "this identity has just been unlinked from the account", {}};
  if (command.link_s() > device_link_s_max || (command.link_s() != 0 && command.linked_by() == 0)) {
    return Refused{client::INVALID_ARGUMENT,
                   absl::StrCat("link_s is ", command.link_s(), ", but a device's link can last at most ",
                                device_link_s_max, " seconds"),
                   {}};
  }
  const auto has_used_secret = [&](std::uint32_t id) {
    const state::Device& device = *view.device(user, DeviceId(id));
    return device.from_link() != 0 && device.link_digest() == first_8(command.secret_hash());
  };
  if (std::ranges::any_of(account.devices(), has_used_secret))  // a late duplicate must not revive the link
    return Refused{client::FAILED_PRECONDITION, "this device link has already been used: create another", {}};
  return std::nullopt;
}

void record_origin(const ShardView& view, const log::AddDevice& command, state::Device& device) {
  if (command.has_embedded()) {
    *device.mutable_issuer() = command.embedded().issuer();
    device.set_expires_ms(view.time().ms + std::int64_t{command.embedded().lasts_s()} * 1'000);
    if (view.level() >= levels::applications)
      device.set_push_after_expiry_s(std::min(command.embedded().push_after_expiry_s(), push_after_expiry_s_max));
  } else if (command.linked_by() != 0) {
    device.mutable_issuer()->set_credential(state::Issuer::DEVICE);
    device.mutable_issuer()->set_device(command.linked_by());
    device.set_login(view.device(UserId(command.user()), DeviceId(command.linked_by()))->login());
    if (command.link_s() != 0) device.set_link_expires_ms(view.time().ms + std::int64_t{command.link_s()} * 1'000);
  } else if (!command.verified_identity().empty() || command.verified_credential() != 0) {
    device.set_login(command.verified_identity().empty() ? state::Issuer::PASSWORD : state::Issuer::IDENTITY);
    device.mutable_issuer()->set_credential(device.login());
  }
}

// Links that can no longer be used must not count towards the device limit.
void drop_dead_links(const ShardView& view, UserId user, state::Account& account, Effects& effects) {
  const std::vector<std::uint32_t> devices(account.devices().begin(), account.devices().end());
  for (const std::uint32_t id : devices) {
    if (is_dead_link(*view.device(user, DeviceId(id)), account, view.time().ms))
      drop_device(view, user, account, DeviceId(id), effects);
  }
}

}  // namespace

Effects add_device(const ShardView& view, const log::AddDevice& command) {
  if (std::string why = device_fault(command.device_name(), command.secret_hash()); !why.empty()) {
    return Effects::refused(client::INVALID_ARGUMENT, std::move(why));
  }
  const UserId user(command.user());
  const state::Account* stored = view.account(user);
  if (stored == nullptr) return no_such_user(user);
  if (auto refused = refuse_login(*stored, command.verified_credential(), view.level()))
    return Effects::only(*std::move(refused));
  if (const auto known = device_by_secret(view, user, *stored, command.secret_hash())) {
    return Effects::only(AccountCreated{user, *known, is_link(*view.device(user, *known))});
  }
  if (auto refused = refuse_embedded_login(*stored, command)) return Effects::only(*std::move(refused));
  const bool has_grants = view.level() >= levels::grants;
  if (auto refused = has_grants ? refuse_grant(view, *stored, command) : std::nullopt)
    return Effects::only(*std::move(refused));
  state::Device inherited;
  if (view.level() >= levels::administration && command.linked_by() != 0) {
    const state::Device* parent = view.device(user, DeviceId(command.linked_by()));
    if (parent == nullptr || is_link(*parent))
      return Effects::refused(client::PERMISSION_DENIED, "this device has been logged out: log in again");
    inherited.set_login_ms(login_time_ms(*parent));
  }
  if (has_grants) record_origin(view, command, inherited);
  const DeviceId ended(view.level() >= levels::blobs ? command.ends_device() : 0);
  Effects effects;
  state::Account account = *stored;
  if (ended && stands(account, ended)) revoke_device(view, user, account, ended, effects);
  drop_dead_links(view, user, account, effects);
  const int devices_max = static_cast<int>(CHASQUI_FEW(Limits{}.devices_max));
  if (account.devices_size() >= devices_max && command.has_embedded())
    evict_embedded_login(view, command, account, effects);
  if (account.devices_size() >= devices_max && view.level() >= levels::administration &&
      command.expired_before_ms() != 0) {
    const auto login_ms = [&](std::uint32_t id) { return login_time_ms(*view.device(user, DeviceId(id))); };
    const std::uint32_t oldest = std::ranges::min(account.devices(), {}, login_ms);
    if (login_ms(oldest) < command.expired_before_ms()) drop_device(view, user, account, DeviceId(oldest), effects);
  }
  if (account.devices_size() >= devices_max) return Effects::only(device_limit(view, user, account));

  const DeviceId device =
      put_new_device(view, user, account, command.device_name(), command.secret_hash(), effects, inherited);
  effects.put(keys::account(view.shard(), user), std::move(account));
  effects.reply = AccountCreated{user, device, is_link(inherited)};
  return effects;
}

}  // namespace chasqui::shard
