// Lists the unsent messages of a chat. Without a number, /edit and /delete apply to the newest one.
#pragma once

#include <vector>

#include "core/client/client.h"
#include "core/wire/message_kinds.h"

namespace chasqui::cli {

struct UnsentTarget {
  OutboxSeq number;
  client::Payload payload;
};

[[nodiscard]] inline std::vector<UnsentTarget> unsent_in(const client::Client& client,
                                                         const ConversationId& conversation) {
  std::vector<UnsentTarget> unsent;
  for (const client::UnsentMessage& message : client.unsent_messages()) {
    client::Payload payload;
    if (message.conversation != conversation || !payload.ParseFromString(message.payload)) continue;
    if (wire::is_composed_message(payload)) unsent.push_back({message.outbox_seq, payload});
  }
  return unsent;
}

}  // namespace chasqui::cli
