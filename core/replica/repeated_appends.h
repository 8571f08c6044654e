// Recognizes the AppendEntries that libraft repeats with every heartbeat while it probes a follower (rule 27 of
// consensus.md). The library does not expose that state. However, only a probe can carry entries from the same position
// twice without the follower's match index having advanced.
#pragma once

#include <map>

#include "core/base/ids.h"

namespace chasqui::replica {

class RepeatedAppends {
 public:
  // Records a message that carries the entries after `previous`. Returns whether it repeats the last such message.
  [[nodiscard]] bool record(ReplicaId follower, RaftIndex previous, RaftIndex match) {
    const Position position{previous, match};
    const auto [last, is_first] = last_.try_emplace(follower, position);
    const bool is_repeated = !is_first && last->second == position;
    last->second = position;
    return is_repeated;
  }
  template <class Predicate>
  void forget_if(Predicate is_removed) {
    std::erase_if(last_, [&is_removed](const auto& last) { return is_removed(last.first); });
  }
  void clear() { last_.clear(); }
  [[nodiscard]] bool empty() const { return last_.empty(); }

 private:
  struct Position {
    RaftIndex previous;
    RaftIndex match;
    friend bool operator==(const Position&, const Position&) = default;
  };

  std::map<ReplicaId, Position> last_;
};

}  // namespace chasqui::replica
