// What has become of one item of a plan.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "core/base/ids.h"
#include "sim/event_queue.h"

namespace chasqui::sim {

struct ItemOutcome {
  enum class State : std::uint8_t {
    Done,
    Unfinished,  // It has begun, but the run ended before it took its full effect.
    Refused,     // by the cluster
    Impossible,  // The state of the world did not allow it, or its time never came.
  };
  State state = State::Impossible;
  Time done_at = 0;
  std::string why = {};  // unless it is done. It numbers nodes from 0, but a refusal quotes the server, which does not.
};

// The first moment at which a Raft group had lost a majority of its disks. No invariant applies from then on.
struct MajorityLoss {
  Time at = 0;               // 0: never
  std::uint32_t shards = 0;  // at the end of the run. 0: only the cluster map is affected.
};

// The nodes that never start again, each with the last index of every shard that can still be read from its disk.
using LostNodes = std::map<std::uint32_t, std::map<ShardId, RaftIndex>>;

}  // namespace chasqui::sim
