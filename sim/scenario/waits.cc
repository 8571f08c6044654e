#include "sim/scenario/waits.h"

namespace chasqui::sim::scenario {

void Waits::answer(const Key& key, Message::State state, Time at, Seq seq) {
  const auto waiting = waiting_.extract(key);
  if (waiting.empty()) return;
  Message& message = messages_[waiting.mapped()];
  message.state = state;
  message.answered = at;
  message.seq = seq;
}

void Waits::see(Time at, const Fact& fact) {
  using enum Message::State;
  const auto abandon = [&](std::uint32_t device) {
    for (auto it = waiting_.lower_bound({device, {}, {}}); it != waiting_.end() && std::get<0>(it->first) == device;)
      answer(Key((it++)->first), Abandoned, at, {});
  };
  if (const auto* sent = fact.get_if<MessageSent>()) {
    const Key key{sent->device, sent->conversation, sent->number};
    answer(key, Abandoned, at, {});
    waiting_[key] = messages_.size();
    messages_.push_back({sent->device, sent->conversation, at});
  } else if (const auto* heard = fact.get_if<AcceptedHeard>()) {
    answer({heard->device, heard->conversation, heard->number}, Accepted, at, heard->seq);
  } else if (const auto* refusal = fact.get_if<RefusalHeard>()) {
    answer({refusal->device, refusal->conversation, refusal->number}, Refused, at, {});
  } else if (const auto* forgotten = fact.get_if<MessageForgotten>()) {
    // A crash loses the newest messages of a conversation.
    auto after = waiting_.upper_bound({forgotten->device, forgotten->conversation, OutboxSeq(UINT64_MAX)});
    if (after == waiting_.begin()) return;
    const Key newest = (--after)->first;
    if (std::get<0>(newest) == forgotten->device && std::get<1>(newest) == forgotten->conversation)
      answer(newest, Abandoned, at, {});
  } else if (const auto* replaced = fact.get_if<JournalReplaced>()) {
    abandon(replaced->device);
  } else if (const auto* gone = fact.get_if<DeviceGone>()) {
    abandon(gone->device);
  } else if (const auto* joined = fact.get_if<DeviceJoined>()) {
    users_[joined->device] = joined->user;
  } else if (const auto* seen = fact.get_if<EventSeen>()) {
    if (seen->sender != users_[seen->device]) seen_.try_emplace({seen->conversation, seen->seq}, at);
  }
}

Time Waits::wait(const Message& message) const {
  return (message.state == Message::State::Waiting ? end_ : message.answered) - message.sent;
}

std::optional<Time> Waits::delivered(const Message& message) const {
  if (message.state != Message::State::Accepted) return std::nullopt;
  if (!message.conversation.is_group() && message.conversation.is_with_oneself()) return message.answered;
  const auto seen = seen_.find({message.conversation, message.seq});
  return seen == seen_.end() ? std::nullopt : std::optional(seen->second);
}

Time Waits::delivery(const Message& message) const {
  return message.state == Message::State::Accepted ? delivered(message).value_or(end_) - message.sent : 0;
}

}  // namespace chasqui::sim::scenario
