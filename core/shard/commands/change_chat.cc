// Changes a user's settings of a chat. Even a change without effect is counted, so that it invalidates the delayed
// copies of earlier ones.

#include "core/base/levels.h"
#include "core/base/points.h"
#include "core/shard/chat_row.h"
#include "core/shard/commands/commands.h"
#include "core/shard/records.h"
#include "core/wire/chat_settings.h"

namespace chasqui::shard {

Effects change_chat(const ShardView& view, const log::ChangeChat& command) {
  if (view.level() < levels::chat_settings) return Effects::refused(client::FAILED_PRECONDITION, no_administration_yet);
  client::ChangeChat change;
  if (!change.ParseFromString(command.change())) change.Clear();
  if (const char* fault = wire::change_fault(change)) return Effects::refused(client::INVALID_ARGUMENT, fault);
  const UserId user(command.user());
  const ConversationId conversation = ConversationId::parse(change.conversation()).value_or(ConversationId());
  const state::Index* entry = view.index_entry(user, conversation);
  if (entry == nullptr)
    return Effects::refused(client::NOT_FOUND, "this chat has no messages yet, or it does not exist");

  ChatRow row = ChatRow::of(view.hidden(user, conversation));
  if (change.has_if_hides() && change.if_hides() != entry->hides()) {
    CHASQUI_MARK("chat_change_conflict");
    return Effects::only(HiddenNow{entry->hides(), row.hidden.numbers(), serialize(row.settings), true});
  }
  wire::apply_change(change, row.hidden, row.settings);
  if (row.settings.starred_size() > wire::stars_max)
    return Effects::refused(client::FAILED_PRECONDITION, wire::too_many_stars);
  return store_chat_row(view, user, conversation, row);
}

}  // namespace chasqui::shard
