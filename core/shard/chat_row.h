// The row `U user x conv`: a user's hidden events and settings of one conversation.
#pragma once

#include "core/base/seq_ranges.h"
#include "proto/client.pb.h"
#include "proto/state.pb.h"

namespace chasqui::shard {

class ShardView;
struct Effects;

struct ChatRow {
  // `row` is null if there is none.
  [[nodiscard]] static ChatRow of(const state::Hidden* row);
  [[nodiscard]] state::Hidden encode() const;

  SeqRanges hidden;
  client::ChatSettings settings;
};

// Writes the row and replies with it. The index entry, which must exist, counts the change, so that devices fetch it.
[[nodiscard]] Effects store_chat_row(const ShardView& view, UserId user, const ConversationId& conversation,
                                     const ChatRow& row);

}  // namespace chasqui::shard
