// Flags a member of a direct conversation whose account is suspended or deleted (core/shard/leavers.h).
#include <utility>

#include "core/shard/commands/commands.h"
#include "core/shard/direct.h"
#include "core/shard/records.h"

namespace chasqui::shard {

Effects flag_leaver(const ShardView& view, const log::FlagLeaver& command) {
  if (view.level() < levels::organizations) return Effects::refused(client::UNAVAILABLE, no_administration_yet);
  const auto conversation = ConversationId::parse(command.conversation());
  const UserId user(command.user());
  if (!conversation || !conversation->has_direct_member(user) || conversation->is_with_oneself())
    return Effects::refused(client::INVALID_ARGUMENT, "only a member of a conversation of two users can be flagged");
  state::Header header = header_or_new(view.header(*conversation), *conversation);
  member(header, *conversation, user).set_leaver_flag(view.index().value());
  Effects effects;
  effects.put(keys::header(view.shard(), *conversation), std::move(header));
  return effects;
}

}  // namespace chasqui::shard
