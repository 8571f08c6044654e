// What was parked has been told and has taken effect. A row that holds more by now stays whole: its rest is still owed.
#include "core/shard/commands/commands.h"

#include <set>

namespace chasqui::shard {

Effects unpark(const ShardView& view, const log::Unpark& command) {
  if (command.marks_size() > marks_max) {
    return Effects::refused(client::INVALID_ARGUMENT,
                            absl::StrCat("the unpark command has ", command.marks_size(), " marks, but the limit is ",
                                         marks_max, ": split it"));
  }
  Effects effects;
  for (const log::IndexMark& mark : command.marks()) {
    const auto conversation = ConversationId::parse(mark.conversation());
    const UserId user(mark.user());
    if (!conversation || !is_valid(user)) continue;
    const Owed told = Owed::of(mark);
    // The row may have been written below feature level 15.
    for (const ShardId destination : std::set{told.first_cell_destination(user, *conversation, view.shards()),
                                              told.destination(user, *conversation, view.shards())}) {
      std::string key = keys::parked(view.shard(), destination, user, *conversation);
      const state::Parked* row = view.parked(key);
      if (row != nullptr && told.covers(Owed::of(*row))) effects.remove(std::move(key));
    }
  }
  return effects;
}

}  // namespace chasqui::shard
