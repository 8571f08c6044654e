// Ends an invitation in its user's index, and silences its sender for a while. The group is not told, so the sender
// cannot distinguish a decline from a block or from an unanswered invitation (decision 0050).
#include <cstdint>
#include <utility>

#include "core/base/check.h"
#include "core/base/keys.h"
#include "core/base/levels.h"
#include "core/shard/commands/commands.h"
#include "core/shard/gates.h"
#include "core/shard/records.h"

namespace chasqui::shard {

Effects decline(const ShardView& view, const log::Decline& command) {
  constexpr std::int64_t silenced_ms = std::int64_t{30} * 24 * 3'600'000;
  if (view.level() < levels::alerts) return Effects::refused(client::FAILED_PRECONDITION, no_administration_yet);
  const UserId user(command.user());
  const ConversationId conversation = ConversationId::parse(command.conversation()).value_or(ConversationId());
  const state::Index* entry = view.account(user) == nullptr ? nullptr : view.index_entry(user, conversation);
  if (entry == nullptr || entry->invited() <= entry->head()) return Effects::refused(client::NOT_FOUND, no_invitation);
  if (!is_invitation(*entry)) return {};
  if (entry->invited() != command.seq())
    return Effects::refused(client::ABORTED, "you have just been invited again: repeat the request");

  log::Notify ending;
  log::IndexMark& mark = *ending.add_marks();
  mark.set_user(user.value());
  mark.set_conversation(conversation.str());
  mark.set_invitation_ended(command.seq());
  Effects effects = notify(view, ending);
  CHASQUI_ASSERT(effects.owed.empty(), "no other shard learns of a decline");

  const UserId sender(command.sender());
  if (!is_valid(sender) || sender == user) return effects;
  const state::Gate* stored = view.gate(user, sender);
  state::Gate gate = stored == nullptr ? state::Gate() : *stored;
  if (stored == nullptr) gate.set_version(view.index().value());
  gate.set_declined_until_ms(view.time().ms + silenced_ms);
  effects.put(keys::gate(view.shard(), user, sender), std::move(gate));
  return effects;
}

}  // namespace chasqui::shard
