// What an operator may ask a node: how fast it serves, how its shards stand, who is there.
#pragma once

#include <cstdint>
#include <vector>

#include "core/base/ids.h"
#include "core/base/latencies.h"

namespace chasqui {

struct NodeWatch {
  const Latencies& accepted;   // from a Send of a session here to its Accepted
  const Latencies& delivered;  // from an event's log time to its push to a session here; one in 16 is measured
  std::uint64_t shards_without_leader = 0;
  std::uint64_t replicas_behind = 0;  // of this node: that hear no leader, or take another's state in
};

struct ShardStanding {
  NodeId leader;  // 0: none is known
  struct Replica {
    NodeId node;
    bool has_everything = false;  // the whole log is synced there; only the leader knows of others
    bool keeps_up = false;        // but for what is just on its way; likewise
  };
  std::vector<Replica> replicas;  // empty: this node has none
  std::uint32_t level = 0;        // of its replica here (core/base/levels.h)
};

}  // namespace chasqui
