// Marks of groups that have moved, on their way to the members who sent what they have passed: at most once a second
// for each group, however many members read. Kept in memory alone: members ask after they have connected.
#pragma once

#include <map>
#include <set>
#include <vector>

#include "core/base/bounds.h"
#include "core/base/ids.h"
#include "core/base/now.h"

namespace chasqui::fanout {

class GroupReceipts {
 public:
  struct Moved {
    UserId user;
    Seq above;  // the seqs that a mark of the user's has passed since it was told last: above this,
    Seq to;     // up to here
  };
  struct Due {
    ConversationId group;
    std::vector<Moved> moved;  // by user
  };

  explicit GroupReceipts(const Limits& limits) : limits_(limits) {}

  // False: too many groups wait.
  bool add(const ConversationId& group, const Moved& moved, Now now);
  // The groups that are due, at most `most`.
  [[nodiscard]] std::vector<Due> take(Now now, std::size_t most);
  [[nodiscard]] MonoTime next_deadline() const { return due_.empty() ? MonoTime::never() : due_.begin()->first; }
  [[nodiscard]] std::size_t size() const { return waiting_.size(); }
  void check_invariants() const;

 private:
  struct Waiting {
    std::map<UserId, Moved> moved;  // none: it was told, and rests until then
    MonoTime due;
  };
  const Limits& limits_;
  std::map<ConversationId, Waiting> waiting_;          // at most bounds::receipt_groups_max
  std::set<std::pair<MonoTime, ConversationId>> due_;  // each of waiting_, by its time
};

}  // namespace chasqui::fanout
