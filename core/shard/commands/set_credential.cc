// Another password, whose owner has shown the old one. Whoever may have known that can be logged out with it.
#include <string>
#include <utility>
#include <vector>

#include "core/shard/access.h"
#include "core/shard/commands/commands.h"
#include "core/shard/devices.h"
#include "core/shard/embedded.h"

namespace chasqui::shard {

Effects set_credential(const ShardView& view, const log::SetCredential& command) {
  if (view.level() < levels::accounts) return Effects::refused(client::FAILED_PRECONDITION, no_account_changes_yet);
  if (std::string why = credential_fault(command.credential()); !why.empty()) {
    return Effects::refused(client::INVALID_ARGUMENT, std::move(why));
  }
  const UserId user(command.user());
  const state::Account* stored = view.account(user);
  if (stored == nullptr) return no_such_user(user);
  if (is_embedded(*stored)) return Effects::only(only_application_logs_in());
  const bool is_retry = stored->credential() == command.credential();
  if (auto refused = refuse_login(*stored, is_retry ? 0 : command.verified_credential(), view.level()))
    return Effects::only(*std::move(refused));

  Effects effects;
  state::Account account = *stored;
  account.set_credential(command.credential());
  if (account.has_security()) account.mutable_security()->clear_reset_link();
  const std::vector<std::uint32_t> devices(account.devices().begin(), account.devices().end());
  for (const std::uint32_t device : devices) {
    const bool goes = command.keeps_device() != 0 && device != command.keeps_device();
    if (goes) revoke_device(view, user, account, DeviceId(device), effects);
  }
  effects.put(keys::account(view.shard(), user), std::move(account));
  return effects;
}

}  // namespace chasqui::shard
