#include "core/shard/everyone.h"

#include "core/base/check.h"
#include "core/base/levels.h"
#include "core/shard/counts.h"
#include "core/shard/group.h"

namespace chasqui::shard {

bool mentions_everyone(std::uint32_t level, const state::Group& group, const log::Send& command) {
  if (!command.mentions_everyone() || level < levels::organizations || !is_message(command)) return false;
  const state::Member* sender = find_member(group, UserId(command.sender()));
  return sender != nullptr && sender->role() >= group.permissions().mention_everyone();
}

void set_everyone_role(std::uint32_t level, const log::Send& command, state::Group& group) {
  CHASQUI_ASSERT(!group.members().empty(), "only an admin sets permissions");
  if (!command.has_everyone_role() || level < levels::organizations || command.everyone_role() > client::OWNER) return;
  group.mutable_permissions()->set_mention_everyone(command.everyone_role());
}

}  // namespace chasqui::shard
