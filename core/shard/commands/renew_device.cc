// A new device in place of one whose numbers cannot be trusted any more (a restored backup, a clone), in one step:
// there is no moment with both or with neither. Told by the new secret's hash, so that a retry is the same device.
#include "core/base/digest.h"
#include "core/shard/access.h"
#include "core/shard/commands/commands.h"
#include "core/shard/devices.h"

namespace chasqui::shard {

Effects renew_device(const ShardView& view, const log::RenewDevice& command) {
  if (std::string why = device_fault("", command.secret_hash()); !why.empty()) {
    return Effects::refused(client::INVALID_ARGUMENT, std::move(why));
  }
  const UserId user(command.user());
  const DeviceId old(command.device());
  const state::Account* stored = view.account(user);
  if (stored == nullptr) return no_such_user(user);
  // Before the old device is looked for: a retry comes when it is gone.
  if (const auto known = device_by_secret(view, user, *stored, command.secret_hash())) {
    return Effects::only(AccountCreated{user, *known});
  }
  if (!stands(*stored, old)) {
    return Effects::refused(client::NOT_FOUND,
                            absl::StrCat("device ", old.value(), " is already logged out: log in with the password"));
  }
  const state::Device& previous = *view.device(user, old);
  if (is_dead_link(previous, *stored, view.time().ms)) {
    // Dropping it closes its session, so that the client learns of the refusal instead of retrying.
    Effects effects = Effects::only(device_link_invalid());
    state::Account account = *stored;
    drop_device(view, user, account, old, effects);
    effects.put(keys::account(view.shard(), user), std::move(account));
    return effects;
  }

  Effects effects;
  state::Account account = *stored;
  std::string name = previous.name();
  state::Device inherited;
  if (view.level() >= levels::administration) inherited.set_login_ms(login_time_ms(previous));
  if (previous.has_issuer()) *inherited.mutable_issuer() = previous.issuer();
  inherited.set_login(previous.login());
  inherited.set_expires_ms(previous.expires_ms());
  inherited.set_from_link(is_link(previous) ? command.device() : previous.from_link());
  inherited.set_link_digest(is_link(previous) ? first_8(previous.secret_hash()) : previous.link_digest());
  drop_device(view, user, account, old, effects);
  const DeviceId device =
      put_new_device(view, user, account, std::move(name), command.secret_hash(), effects, inherited);
  effects.put(keys::account(view.shard(), user), std::move(account));
  effects.reply = AccountCreated{user, device};
  return effects;
}

}  // namespace chasqui::shard
