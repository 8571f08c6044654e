// "Delete for me": a user hides events of a conversation from themselves, on all their devices.
//
// It is a change of the user's own index and nobody else's business. Merged as a set: what is hidden stays hidden, and
// a repetition changes nothing. `hides` counts the changes, so that each device learns by its sync that it lacks some.

#include "core/base/bounds.h"
#include "core/base/keys.h"
#include "core/shard/chat_row.h"
#include "core/shard/commands/commands.h"
#include "core/wire/chat_settings.h"

namespace chasqui::shard {

Effects hide(const ShardView& view, const log::Hide& command) {
  const auto conversation = ConversationId::parse(command.conversation());
  const UserId user(command.user());
  if (!conversation || command.first_seq() == 0 || command.first_seq() > command.last_seq()) {
    return Effects::refused(client::INVALID_ARGUMENT,
                            "hiding messages requires a 16-byte conversation ID and 1 <= first_seq <= last_seq");
  }
  const state::Index* entry = view.index_entry(user, *conversation);
  if (entry == nullptr || (!conversation->is_group() && !conversation->has_direct_member(user))) {
    return Effects::refused(client::NOT_FOUND, "this conversation has no messages to hide, or it does not exist");
  }
  ChatRow row = ChatRow::of(view.hidden(user, *conversation));
  if (!row.hidden.add(command.first_seq(), command.last_seq()))
    return Effects::only(HiddenNow{entry->hides(), row.hidden.numbers(), serialize(row.settings)});
  if (row.hidden.size() > bounds::hidden_ranges_max) {
    return Effects::refused(
        client::FAILED_PRECONDITION,
        absl::StrCat(
            "more than ", bounds::hidden_ranges_max,
            " separate ranges of this conversation would be hidden: hide one longer range that covers several"));
  }
  wire::apply_change({}, row.hidden, row.settings);  // removes the stars of hidden messages
  return store_chat_row(view, user, *conversation, row);
}

}  // namespace chasqui::shard
