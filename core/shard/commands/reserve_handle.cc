// The first step of a sign-up outside cell 0 (core/api/handles.h).
#include "core/base/points.h"
#include "core/shard/commands/commands.h"
#include "core/shard/handles.h"

namespace chasqui::shard {

Effects reserve_handle(const ShardView& view, const log::ReserveHandle& command) {
  if (view.level() < levels::cells) return unknown_command();
  if (!is_folded_handle(command.handle())) return Effects::refused(client::INVALID_ARGUMENT, handle_rules());
  const UserId user(command.user());
  const UserId replaced(command.replaces());
  const auto is_elsewhere = [&](UserId one) {
    return !one || (is_valid(one) && !is_in_first_cell(one, view.shards()));
  };
  if (shard_of_handle(command.handle(), view.shards()) != view.shard() || !is_elsewhere(user) ||
      !is_elsewhere(replaced)) {
    return Effects::refused(client::INVALID_ARGUMENT,
                            "a handle is reserved at its own shard, and only for accounts outside cell 0");
  }
  const state::Handle* stored = view.handle(command.handle());
  const UserId holder(stored == nullptr ? 0 : stored->user());
  if (holder == user) return {};
  if (holder != replaced && !CHASQUI_CANARY("reservation_overwrites")) return handle_is_taken(command.handle());
  Effects effects;
  user ? put_handle(view, command.handle(), user, effects)
       : effects.remove(keys::handle(view.shard(), command.handle()));
  return effects;
}

}  // namespace chasqui::shard
