// Connects the calls (calls.h) to the rest of the client.
#include <utility>

#include "core/client/client_impl.h"

namespace chasqui::client {

absl::Status ClientImpl::call(Now now, const CallCommand& command, Outputs& out) {
  if (!config_.takes_calls) return absl::FailedPreconditionError("this client takes no calls: set Config::takes_calls");
  own_wall_ = now.wall;
  absl::Status status = phone_.command(call_context(now.mono), command);
  pump(now, out);
  return status;
}

Calls::Context ClientImpl::call_context(MonoTime now) const {
  const WallTime time = clock_.at({now, own_wall_});
  return {.now = now,
          .server_time = time,
          .user = identity_.credentials().user,
          .device = identity_.credentials().device,
          .is_connected = is_connected(),
          .is_quiet = time.ms < quiet_.until_ms(),
          .is_blocked = [this](const ConversationId& conversation) { return gate(conversation) == BLOCKED; },
          .is_request = [this](const ConversationId& conversation) { return gate(conversation) == REQUEST; },
          .skips_backlogs = config_.recent_events != 0};
}

void ClientImpl::advance_calls(MonoTime now, Outputs& out) {
  phone_.advance(call_context(now));
  if (is_connected()) {
    for (ClientFrame& wanted : phone_.take_frames(now)) {
      // The peer acknowledges a signal, so the server's response is not awaited.
      const auto conversation = ConversationId::parse(wanted.history().conversation());
      wanted.set_request_id(conversation ? request(now, Asked::CallCheck, *conversation) : requests_.id_alone());
      frames_.push_back(std::move(wanted));
    }
  }
  for (CallUpdate& update : phone_.take_updates()) out.call_updates.push_back(std::move(update));
}

}  // namespace chasqui::client
