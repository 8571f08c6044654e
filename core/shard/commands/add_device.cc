// A login: one more device, told by its secret's hash, so that a repeated login is the same device. It may end another,
// since a device that is lost cannot log itself out.
#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/bounds.h"
#include "core/base/few.h"
#include "core/base/levels.h"
#include "core/shard/access.h"
#include "core/shard/commands/commands.h"
#include "core/shard/devices.h"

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
    return Effects::only(AccountCreated{user, *known});
  }
  state::Device inherited;
  if (view.level() >= levels::administration && command.linked_by() != 0) {
    const state::Device* parent = view.device(user, DeviceId(command.linked_by()));
    if (parent == nullptr)
      return Effects::refused(client::PERMISSION_DENIED, "this device has been logged out: log in again");
    inherited.set_login_ms(login_time_ms(*parent));
  }
  const DeviceId ended(view.level() >= levels::blobs ? command.ends_device() : 0);
  Effects effects;
  state::Account account = *stored;
  if (ended && stands(account, ended)) revoke_device(view, user, account, ended, effects);
  const int devices_max = static_cast<int>(CHASQUI_FEW(Limits{}.devices_max));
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
  effects.reply = AccountCreated{user, device};
  return effects;
}

}  // namespace chasqui::shard
