#include "core/shard/chat_row.h"

#include "core/base/check.h"
#include "core/base/points.h"
#include "core/shard/effects.h"
#include "core/shard/gates.h"
#include "core/shard/versions.h"
#include "core/shard/view.h"

namespace chasqui::shard {

ChatRow ChatRow::of(const state::Hidden* row) {
  ChatRow chat;
  if (row == nullptr) return chat;
  const auto ranges = SeqRanges::from(row->ranges());
  const bool is_valid = ranges && chat.settings.ParseFromString(row->settings());
  CHASQUI_ASSERT(is_valid, "a row of the store is one that this machine wrote");
  chat.hidden = ranges.value_or(SeqRanges());
  return chat;
}

state::Hidden ChatRow::encode() const {
  state::Hidden row;
  row.mutable_ranges()->Assign(hidden.numbers().begin(), hidden.numbers().end());
  row.set_settings(serialize(settings));
  return row;
}

Effects store_chat_row(const ShardView& view, UserId user, const ConversationId& conversation, const ChatRow& row) {
  Effects effects;
  effects.put(keys::hidden(view.shard(), user, conversation), row.encode());

  state::Index entry = *view.index_entry(user, conversation);
  const Version now(view.index().value());
  move_version(view, user, now, {Version(entry.version()), conversation}, effects);
  entry.set_hides(entry.hides() + (CHASQUI_CANARY("hides_uncounted") ? 0 : 1));
  entry.set_version(now.value());
  effects.consequences.emplace_back(IndexMoved{user, conversation, index_marks_of(entry), true, now, entry.hides(),
                                               gate_of(entry, conversation), is_invitation(entry)});
  effects.reply = HiddenNow{entry.hides(), row.hidden.numbers(), serialize(row.settings)};
  effects.put(keys::index(view.shard(), user, conversation), std::move(entry));
  return effects;
}

}  // namespace chasqui::shard
