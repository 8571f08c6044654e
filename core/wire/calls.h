// What the events of a conversation say about a call (client.proto, CallInfo). The server and the clients share it.
#pragma once

#include <algorithm>
#include <cstdint>

#include "core/base/bounds.h"
#include "proto/client.pb.h"

namespace chasqui::wire {

[[nodiscard]] constexpr bool is_call_step(std::int64_t about_kind) {
  return about_kind == client::About::CALL_ANSWER || about_kind == client::About::CALL_END;
}

// The log time at which an invitation stops ringing. One that has waited in an outbox rings for less time, or never.
[[nodiscard]] inline std::int64_t rings_until_ms(const client::Event& event, const client::CallInfo& invitation) {
  return std::min({event.time_ms(), invitation.dialed_ms(), INT64_MAX - bounds::call_ring_ms}) + bounds::call_ring_ms;
}

}  // namespace chasqui::wire
