// What people experience in a run: when each message was written, acknowledged and delivered.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <tuple>
#include <utility>
#include <vector>

#include "sim/history.h"

namespace chasqui::sim::scenario {

// A person notices a wait that is longer than this.
inline constexpr Time noticeable_wait = second;

class Waits {
 public:
  struct Message {
    enum class State : std::uint8_t {
      Waiting,
      Accepted,
      Refused,
      Abandoned,  // Its device has lost it before any response.
    };
    std::uint32_t device = 0;
    ConversationId conversation;
    Time sent = 0;
    State state = State::Waiting;
    Time answered = 0;  // when it left the state Waiting
    Seq seq = {};
  };

  void see(Time at, const Fact& fact);
  void end(Time at) { end_ = at; }  // Whoever still waits has waited until then.

  [[nodiscard]] const std::vector<Message>& messages() const { return messages_; }  // in the order of sending
  [[nodiscard]] Time wait(const Message& message) const;                            // for the acknowledgement
  // When another user first saw it. In a chat with oneself, that is its acknowledgement.
  [[nodiscard]] std::optional<Time> delivered(const Message& message) const;
  // From the sending to the delivery; 0 unless it is accepted.
  [[nodiscard]] Time delivery(const Message& message) const;

 private:
  using Key = std::tuple<std::uint32_t, ConversationId, OutboxSeq>;
  void answer(const Key& key, Message::State state, Time at, Seq seq);

  std::vector<Message> messages_;
  std::map<Key, std::size_t> waiting_;
  std::map<std::uint32_t, UserId> users_;  // by device
  std::map<std::pair<ConversationId, Seq>, Time> seen_;
  Time end_ = 0;
};

}  // namespace chasqui::sim::scenario
