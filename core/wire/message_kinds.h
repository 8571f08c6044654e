// Distinguishes messages from the other events of a conversation, such as edits, reactions and membership changes.
#pragma once

#include "proto/client.pb.h"

namespace chasqui::wire {

// A reply is a message of its own. Every other kind of reference changes or annotates its target.
[[nodiscard]] inline bool is_message(const client::About& about) {
  return about.kind() == client::About::NOTHING || about.kind() == client::About::REPLY;
}

// Returns whether a user composed the payload, which excludes calls and changes to a group or a timer.
[[nodiscard]] inline bool is_composed_message(const client::Payload& payload) {
  return is_message(payload.about()) && !payload.has_change() && !payload.has_call() && !payload.has_timer();
}

}  // namespace chasqui::wire
