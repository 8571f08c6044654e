// An account ends: nobody can log in, be greeted, or find its name and picture any more, and nothing is written into
// its index. What it has said stays with those it was said to. Its handle goes on naming a user who is not there.
#include <vector>

#include "core/shard/access.h"
#include "core/shard/commands/commands.h"
#include "core/shard/devices.h"
#include "core/shard/records.h"

namespace chasqui::shard {

Effects delete_account(const ShardView& view, const log::DeleteAccount& command) {
  if (view.level() < levels::accounts) return Effects::refused(client::FAILED_PRECONDITION, no_account_changes_yet);
  const UserId user(command.user());
  const state::Account* stored = view.account(user);
  if (stored == nullptr) return no_such_user(user);
  if (auto refused = refuse_login(*stored, command.verified_credential(), view.level()))
    return Effects::only(*std::move(refused));
  return erase_account(view, user, command.leaves_groups() && view.level() >= levels::administration);
}

Effects erase_account(const ShardView& view, UserId user, bool leaves_groups) {
  Effects effects;
  state::Account account = *view.account(user);
  const std::vector<std::uint32_t> devices(account.devices().begin(), account.devices().end());
  for (const std::uint32_t device : devices) revoke_device(view, user, account, DeviceId(device), effects);
  if (!account.picture_hash().empty()) effects.remove(keys::picture(view.shard(), user));
  if (account.settings_version() != 0) effects.remove(keys::settings(view.shard(), user));
  effects.remove(keys::account(view.shard(), user));
  // Outside cell 0, only the tombstone tells a deleted account from a reservation of its username.
  if (!leaves_groups && !cell_of(view.shard(), view.shards())) return effects;
  records::Record tombstone;
  tombstone.set_was_suspended(account.security().is_suspended());
  effects.put(deleted_key(view.shard(), user), serialize(tombstone));
  add_pending_work(view, user, {}, Seq(), Seq(), effects);
  return effects;
}

}  // namespace chasqui::shard
