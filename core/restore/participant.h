// One node's part of a parallel restore, as a state machine without I/O (docs/internals/backup.md).
//
// A node restores the shards that it will lead, reconciles them with the other nodes, and uploads them. It then
// downloads every shard of which it holds a replica, so all replicas begin with the same bytes.
//
//   Participant node(settings, now);
//   while (const Operation* operation = node.operation()) node.finish(now, perform(*operation));
//   return node.outcome();
//
// Destroying it at any point is like a crash, after which a new one with `resumes` continues the restore.
#pragma once

#include <optional>
#include <utility>
#include <vector>

#include "core/restore/exchange.h"

namespace chasqui::restore {

// Adds up what several shards or nodes have loaded.
[[nodiscard]] exchange::Summary sum_of(const std::vector<exchange::Summary>& parts);
[[nodiscard]] Reapplied counts_in(const exchange::Summary& summary);
void add_counts(const Reapplied& counts, exchange::Summary& summary);

namespace parallel {

class Participant {
 public:
  Participant(Settings settings, MonoTime now);
  Participant(const Participant&) = delete;
  Participant& operator=(const Participant&) = delete;

  [[nodiscard]] const Operation* operation() const { return channel_.operation(); }  // null once it has ended
  void finish(MonoTime now, Result result) { channel_.resume(now, std::move(result)); }
  // Call it once, at the end. OK means that every node has written its stores from the same result. After
  // Unavailable, the command can be run again.
  [[nodiscard]] absl::Status outcome();
  void check_invariants() const;

 private:
  Step restore();
  Step take_part_in_run();
  Step catch_up();
  Step load();
  Step agree(Summary& agreed);
  Step reconcile(const Summary& agreed, Summary& counts);

  const Settings settings_;
  Channel channel_;
  Exchange exchange_{settings_, channel_};
  Coverage surveyed_ = settings_.coverage;
  std::int64_t point_ms_ = 0;  // the recovery point of the current run
  // The loaded shards, as long as they are unchanged and from the last survey. Another run can then use them.
  const State* pristine_ = nullptr;
  std::optional<Summary> loaded_;  // of the last load
  Step step_;                      // last, because it refers to the members above
};

}  // namespace parallel
}  // namespace chasqui::restore
