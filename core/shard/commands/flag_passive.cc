// Records which members of a group are not expected to read (core/shard/passive_members.h).
#include <utility>

#include "core/base/levels.h"
#include "core/shard/commands/commands.h"
#include "core/shard/group.h"
#include "core/shard/passive_members.h"
#include "core/shard/records.h"

namespace chasqui::shard {

Effects flag_passive(const ShardView& view, const log::FlagPassive& command) {
  if (view.level() < levels::passive_members) return Effects::refused(client::UNAVAILABLE, no_administration_yet);
  const auto conversation = ConversationId::parse(command.conversation());
  if (!conversation || !conversation->is_group())
    return Effects::refused(client::INVALID_ARGUMENT, "only the members of a group can be passive");
  const state::Group* stored = view.group(*conversation);
  if (stored == nullptr) return {};
  state::Group group = *stored;
  for (const bool is_passive : {false, true}) {
    for (const std::uint64_t user : is_passive ? command.passive() : command.active()) {
      if (state::Member* member = find_member(group, UserId(user))) member->set_is_passive(is_passive);
    }
  }
  if (passive_users(group) == passive_users(*stored)) return {};
  Effects effects;
  effects.put(keys::group(view.shard(), *conversation), std::move(group));
  effects.consequences.emplace_back(PassiveChanged{*conversation});
  return effects;
}

}  // namespace chasqui::shard
