// The conversations that a device has recently forwarded to. The limit on forwards slows the spread of a message to
// many conversations, so a selection of messages for one conversation counts once.
#pragma once

#include <algorithm>
#include <string_view>
#include <vector>

#include "core/base/ids.h"
#include "core/base/now.h"

namespace chasqui::gateway {

class ForwardTargets {
 public:
  [[nodiscard]] bool contains(MonoTime now, std::string_view conversation) const {
    return std::ranges::any_of(targets_, [&](const Target& target) {
      return now < target.until && target.conversation.bytes() == conversation;
    });
  }

  // Whether add() was recently called with this send number.
  [[nodiscard]] bool is_retry(MonoTime now, std::string_view conversation, OutboxSeq number) const {
    return number && std::ranges::any_of(targets_, [&](const Target& target) {
             return now < target.until && target.number == number && target.conversation.bytes() == conversation;
           });
  }

  // With `number` 0, no send is taken for a retry of this one.
  void add(MonoTime now, std::string_view conversation, OutboxSeq number) {
    constexpr std::size_t targets_max = 16;
    if (targets_.size() == targets_max) targets_.erase(targets_.begin());
    if (const auto id = ConversationId::parse(conversation)) targets_.push_back({*id, number, now + seconds(60)});
  }

 private:
  struct Target {
    ConversationId conversation;
    OutboxSeq number;
    MonoTime until;
  };
  std::vector<Target> targets_;
};

}  // namespace chasqui::gateway
