// I34. Healing has a cause, and its price is that of the cause. A device renews its id only if another may have used
// it: its journal was replaced or copied, or its secret shown. A late copy of a refused request to join a group also
// uses a number that the device thinks is free. What a device says that it has of the index is not told
// again. A replica takes a whole state only if the log no longer holds what it lacks, or its own state is not what it
// wrote. And a shard changes its leader so often only as something happens to its nodes, and once all has been quiet
// for long it only goes home: when that is, its home may have had to prove first that it stands, and that its clock
// agrees.
#pragma once

#include <deque>
#include <map>
#include <set>
#include <utility>

#include "core/base/bounds.h"
#include "sim/cluster_shape.h"
#include "sim/invariants/invariant.h"
#include "sim/invariants/quiet.h"

namespace chasqui::sim {

class Healing : public Invariant {
 public:
  Healing(const Limits& limits, ClusterShape shape)
      : Invariant(34, "healing has a cause"), limits_(limits), shape_(std::move(shape)) {}
  void see(Time at, const Fact& fact) override;
  [[nodiscard]] bool tapped() const override { return true; }
  [[nodiscard]] bool needed() const override { return false; }

 private:
  using Id = std::pair<UserId, DeviceId>;
  void taken(Time at, const FrameTaken& fact);
  void note_joins(const Fact& fact);
  void left(Time at, const FrameLeft& fact);
  void registers(Time at, const SessionsRegistered& fact);
  void checks_states(Time at, const EntryCommitted& fact);
  void installs(Time at, const ReplicaInstalls& fact);
  void installed(Time at, const ReplicaInstalls& fact);
  void leads(Time at, const LeadChanged& fact);

  [[nodiscard]] bool is_home(std::uint32_t node, ShardId shard) const;

  Limits limits_;
  ClusterShape shape_;
  bool began_alone_ = shape_.is_cluster() && shape_.replicas.front().size() == 1;  // and kept no log for others
  bool was_trimmed_ = false;                                                       // some log was, by a purge
  std::map<std::uint32_t, std::set<Id>> ids_;                                      // of each device of the world
  std::set<Id> honest_;
  std::set<Id> doubtful_;  // somebody else may have used them
  std::set<std::pair<Id, ConversationId>> denied_;
  std::set<std::pair<Id, ConversationId>> joins_;
  std::map<std::pair<std::uint32_t, SessionId>, std::pair<std::uint64_t, std::uint64_t>> has_version_;  // and its epoch
  std::map<ShardId, RaftIndex> committed_;
  std::set<std::pair<std::uint32_t, ShardId>> rotten_;
  std::map<std::pair<std::uint32_t, ShardId>, Time> installing_;  // Quiet::calm() when it began
  std::map<ShardId, std::deque<std::int64_t>> checks_;            // true times, in ms
  std::map<ShardId, std::uint64_t> leads_;
  std::map<std::pair<std::uint32_t, ShardId>, std::deque<Time>> registered_;
  Time broken_at_ = 0;  // a path, for however short
  Quiet quiet_;
  std::uint64_t disturbances_ = 0;  // of nodes and of what connects them
};

}  // namespace chasqui::sim
