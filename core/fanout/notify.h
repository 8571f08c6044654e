// The receiving side of the feed: index marks of a shard's users, and stances for its conversations, on their way into
// its log.
//
// Updates wait for a background tick, so that they share an entry. A batch is acknowledged once all of its updates are
// applied, and until then the response to Hello includes them.
//
// After a burst of commands, a shard takes only one per index_interval_ms, so that the updates of an active
// conversation merge. Updates that a user can learn of only through the index are exempt.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/container/inlined_vector.h"
#include "core/base/background_tick.h"
#include "core/base/bounds.h"
#include "core/base/ids.h"
#include "core/base/now.h"
#include "core/base/owed.h"
#include "proto/log.pb.h"
#include "proto/peer.pb.h"

namespace chasqui::fanout {

struct BatchName {
  ShardId from_shard;
  ShardId to_shard;
  RaftTerm from_term;
  std::uint64_t batch = 0;
  NodeId from;  // who is told that it is done
};

class Notify {
 public:
  Notify(const Limits& limits, ShardTick tick) : limits_(limits), tick_(tick) {}

  // Takes a batch in. False: no room; it is not acknowledged, so it comes again.
  bool add(const peer::NotifyBatch& batch, NodeId from, Now now);
  // What waits is due at the next tick instead of the end of its period.
  void hurry(Now now);
  [[nodiscard]] bool is_due(Now now) const { return next_deadline() <= now.mono; }
  struct Command {
    log::Notify marks;                                                  // The caller may move it away.
    absl::InlinedVector<std::pair<UserId, ConversationId>, 4> entries;  // that `marks` is about
    std::vector<BatchName> completes;  // all of their marks are in this one and earlier ones
    std::uint64_t number = 0;          // from 1, in the order in which they were taken
  };
  // The marks that are due, as one command; nullopt: nothing is due. `at_once`: do not linger (an entry is about to
  // leave anyway).
  std::optional<Command> take(Now now, bool at_once);
  // It was refused, and is certainly not applied before it is taken again: due after a linger.
  void give_back(Command command, Now now);
  // It is applied: the batches that are done. None if an earlier command was given back: they may have marks in it, and
  // wait for it.
  [[nodiscard]] std::vector<BatchName> applied(const Command& command, Now now);

  // Marks of this user that are not applied yet.
  void pending(UserId user, std::map<ConversationId, Owed>& marks) const;
  [[nodiscard]] MonoTime next_deadline() const;
  [[nodiscard]] std::size_t size() const { return waiting_.size() + proposed_.size(); }

  void check_invariants() const;

  static constexpr std::size_t command_marks_max = 256;
  static constexpr std::size_t waiting_max = 16'384;
  static constexpr std::int64_t unpaced_commands_max = 16;
  // Under way at once. What comes above that gathers in fewer, larger commands: where a log is slow they would else
  // take all its room, wait there for too long, and be proposed again for ever.
  static constexpr std::uint64_t commands_max = 8;

 private:
  using Key = std::pair<UserId, ConversationId>;
  void wait_for(std::vector<BatchName> batches, Now now);  // that are completed by a later command
  void is_back(const Command& command);                    // whatever became of it
  void pace(Now now);
  [[nodiscard]] bool is_paced() const { return paced_until_ && !is_urgent_; }

  const Limits& limits_;
  ShardTick tick_;
  absl::btree_map<Key, Owed> waiting_;                             // merged, and in no command yet
  absl::btree_map<std::pair<Key, std::uint64_t>, Owed> proposed_;  // by command: one mark may be in several
  std::vector<BatchName> batches_;       // whose marks are all in waiting_ or were proposed before
  std::uint64_t commands_ = 0;           // taken and not back yet; at most commands_max
  std::uint64_t last_command_ = 0;       // the number of the command taken last
  std::uint64_t last_doubted_ = 0;       // commands up to this number complete no batch: one of them was given back
  MonoTime due_at_ = MonoTime::never();  // when the linger ends; set while batches_ is not empty
  std::optional<MonoTime> paced_until_;  // each command adds an interval
  bool is_urgent_ = false;               // something in waiting_ must not wait for paced_until_
};

}  // namespace chasqui::fanout
