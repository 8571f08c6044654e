// Replaces a user's do-not-disturb and quiet hours. The version keeps a delayed copy from undoing a later change.
#include <utility>

#include "core/base/check.h"
#include "core/base/keys.h"
#include "core/base/levels.h"
#include "core/shard/commands/commands.h"
#include "core/shard/records.h"
#include "core/wire/quiet.h"

namespace chasqui::shard {

Effects set_quiet(const ShardView& view, const log::SetQuiet& command) {
  if (view.level() < levels::alerts) return Effects::refused(client::UNAVAILABLE, no_administration_yet);
  client::Quiet wanted;
  if (!wanted.ParseFromString(command.quiet()) || !wire::is_well_formed(wanted))
    return Effects::refused(client::INVALID_ARGUMENT, "the do-not-disturb setting is malformed");
  const UserId user(command.user());
  const state::Account* stored = view.account(user);
  if (stored == nullptr) return Effects::refused(client::NOT_FOUND, "there is no such account");
  if (stored->quiet() == command.quiet()) return {};
  client::Quiet current;
  const bool is_readable = current.ParseFromString(stored->quiet());
  CHASQUI_ASSERT(is_readable, "a row of the store is one that this machine wrote");
  if (wanted.version() <= current.version())
    return Effects::refused(client::ABORTED, "another request has just changed do-not-disturb: try again");

  Effects effects;
  state::Account account = *stored;
  account.set_quiet(command.quiet());
  effects.put(keys::account(view.shard(), user), std::move(account));
  effects.consequences.emplace_back(QuietChanged{user, command.quiet()});
  return effects;
}

}  // namespace chasqui::shard
