// What a node can do for its clients. The load balancer's probes, the listener and the simulator all decide by this.
#pragma once

#include <string_view>

namespace chasqui {

inline constexpr std::string_view no_majority_reason = "the node cannot reach a majority of the cluster";

struct Readiness {
  bool is_draining = false;
  bool lacks_majority = false;  // It misses a leader, and reaches at most half of its region's replicas.
  bool is_forming = false;      // A new cluster waits for its first feature level.
  bool lacks_leaders = false;   // Some shard of its region has no known leader, or its log is still being replayed.

  // Without a majority, a node cannot tell whether it is isolated or the others have failed.
  [[nodiscard]] bool accepts_sessions() const { return !is_draining && !lacks_majority; }
  // A missing leader affects all nodes alike, so it is no reason to send clients to another node.
  [[nodiscard]] bool is_serving() const { return accepts_sessions() && !is_forming; }
  [[nodiscard]] bool is_ready() const { return is_serving() && !lacks_leaders; }
};

}  // namespace chasqui
