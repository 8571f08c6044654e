// A short-lived protobuf message whose submessages are allocated on the stack, as far as they fit.
//
// Use it for messages that are parsed and then only read: moving a part out of an arena copies it.
#pragma once

#include <google/protobuf/arena.h>
#include <array>
#include <cstddef>

namespace chasqui {

template <class Message>
class ArenaMessage {
 public:
  ArenaMessage() : arena_(block_.data(), block_.size()) {}

  Message& operator*() { return *message_; }
  Message* operator->() { return message_; }

 private:
  alignas(std::max_align_t) std::array<char, 8192> block_;
  google::protobuf::Arena arena_;
  Message* message_ = google::protobuf::Arena::CreateMessage<Message>(&arena_);
};

}  // namespace chasqui
