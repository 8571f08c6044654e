// Server frames as bytes that may be put one behind the other: each is a ServerMessage with one frame.
//
// A pushed event is spliced in as it is stored: it is encoded once, when it is applied, whoever receives it.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>

#include "core/base/ids.h"
#include "proto/client.pb.h"

namespace chasqui::gateway {

[[nodiscard]] std::string encode(const client::ServerFrame& frame);
// Push{conversation, event}; `event`: a serialized client.Event.
[[nodiscard]] std::string encode_push(const ConversationId& conversation, std::string_view event);

struct Author {
  UserId user;
  DeviceId device;
};
// Reads only the first fields of a serialized client.Event. Missing ones are 0.
[[nodiscard]] Author author_of(std::string_view event);

// The most recent Push frames. An event arrives once from the shard of each recipient, but is encoded only once.
class PushFrames {
 public:
  // Equals encode_push(conversation, event). The reference is valid until the next call.
  [[nodiscard]] const std::string& of(const ConversationId& conversation, Seq seq, std::string_view event);

 private:
  struct Frame {
    ConversationId conversation;
    std::size_t event_bytes = 0;
    std::string bytes;  // ends with the event
  };
  std::array<Frame, 16> frames_;  // by seq, because a batch carries consecutive events
};

}  // namespace chasqui::gateway
