// An account ends: nobody can log in, be greeted, or find its name and picture any more, and nothing is written into
// its index. What it has said stays with those it was said to. Its handle goes on naming a user who is not there.
#include <vector>

#include "core/shard/commands/commands.h"
#include "core/shard/devices.h"

namespace chasqui::shard {

Effects delete_account(const ShardView& view, const log::DeleteAccount& command) {
  if (view.level() < levels::accounts) return Effects::refused(client::FAILED_PRECONDITION, no_account_changes_yet);
  const UserId user(command.user());
  const state::Account* stored = view.account(user);
  if (stored == nullptr) return no_such_user(user);

  Effects effects;
  state::Account account = *stored;
  const std::vector<std::uint32_t> devices(account.devices().begin(), account.devices().end());
  for (const std::uint32_t device : devices) revoke_device(view, user, account, DeviceId(device), effects);
  if (!account.picture_hash().empty()) effects.remove(keys::picture(view.shard(), user));
  effects.remove(keys::account(view.shard(), user));
  return effects;
}

}  // namespace chasqui::shard
