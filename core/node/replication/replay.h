// Which replicas still replay their logs: what was committed when this node started is not all applied. Until none
// does, the node is not ready; and it is given no leadership, since it could not act on it.
#pragma once

#include <algorithm>
#include <map>
#include <optional>

#include "core/base/check.h"
#include "core/base/now.h"
#include "core/node/shards.h"

namespace chasqui {

class Replay {
 public:
  void begins(const Shard& shard) { replaying_[shard.id] = {shard.replica.last_index(), std::nullopt}; }
  // What is committed is said by the shard's leader: the first word of it counts.
  void leader_says(ShardId shard, RaftIndex committed) {
    const auto it = replaying_.find(shard);
    if (it != replaying_.end() && !it->second.committed) it->second.committed = committed;
  }
  void applied(const Shard& shard) {
    const auto it = replaying_.find(shard.id);
    if (it == replaying_.end()) return;
    const auto& [log_end, committed] = it->second;
    const RaftIndex applied = shard.machine.applied_index();
    const bool is_there =
        committed && applied >= *committed && applied >= std::min(log_end, shard.replica.last_index());
    if (shard.led() || is_there) replaying_.erase(it);
  }

  void forget(ShardId shard) { replaying_.erase(shard); }

  [[nodiscard]] bool is_over() const { return replaying_.empty(); }
  // Apart from shards without a leader, once they have had time to find one: nobody can say what is committed of them,
  // or send what is missing. Nor does an uncommitted end of the log count, because a leader whose disk hangs may be
  // unable to commit it until this node takes over.
  [[nodiscard]] bool is_over_where_led(Now now, MonoTime watched_since, const Shards& shards) const {
    return std::ranges::none_of(replaying_, [&](const auto& shard) {
      const Shard& held = shards.at(shard.first);
      const bool is_led = shard.second.committed && held.replica.leader() != ReplicaId();
      const bool is_behind =
          is_led && held.machine.applied_index() < std::max(*shard.second.committed, held.replica.commit_index());
      return is_behind || now.mono < watched_since + leaderless_most;
    });
  }
  void check_invariants(const Shards& shards) const {
    for (const auto& [id, start] : replaying_)
      CHASQUI_ASSERT(shards.find(id) != nullptr, "only a log here is replayed");
  }

 private:
  static constexpr Duration leaderless_most = seconds(5);
  struct Start {
    RaftIndex log_end;                   // when this node started
    std::optional<RaftIndex> committed;  // then
  };
  std::map<ShardId, Start> replaying_;
};

}  // namespace chasqui
