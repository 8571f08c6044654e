// How a request becomes an event of a conversation.
#pragma once

#include "sim/spec/step.h"

namespace chasqui::sim::spec {

struct Draft {
  ConversationId conversation;
  UserId sender;
  client::Payload payload;
  std::uint32_t device = 0;
  OutboxSeq number = {};  // only over a WebSocket
  bool by_moderator = false;
  bool sets_group_data = false;
};

// Applies a command to the reference model.
void commit(State& state, LoggedCommand command);
// Erases what has expired or has passed the retention period.
void erase_old_events(State& state);

// States the refusals, calls accept() and appends the event.
Seq send_event(Step& step, const Draft& draft);
void send_over_http(Step& step, const ConversationId& conversation, const client::Payload& payload,
                    api::Accepted& expected, bool sets_group_data = false);
// For an event that is not the caller's own. Returns 0 if the conversation refuses it.
Seq append_event(State& state, const Draft& draft);

[[nodiscard]] client::Payload payload_about(client::About::Kind kind, std::uint64_t seq);
// The scenario uploads these files before it sends a request that names them.
[[nodiscard]] inline bool is_uploaded(const std::string& hash) {
  return hash.size() == 32 && hash.front() == 'u';
}

// send_event() includes this, except for a new group, whose ID is known only after accept().
void check_quotas(Step& step, const Draft& draft);

}  // namespace chasqui::sim::spec
