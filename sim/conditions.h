// What the simulator is doing to the servers at one moment. I71 derives its time bounds from this alone.
#pragma once

#include <cstdint>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "sim/event_queue.h"

namespace chasqui::sim {

struct Conditions {
  // By node. A node does not work if it is down, paused, stopping or refused, or if its disk is stuck or corrupt.
  std::vector<bool> works;
  // The longest injected delays at any node that works.
  Time sync = 0;   // of one sync of the log
  Time hop = 0;    // of one frame between two nodes
  Time stall = 0;  // before a node handles an input
  // By node. Its round trips can exceed the election timeout, so no majority may depend on it.
  std::vector<bool> is_distant;
  // One of these two processes has not heard of the other's join or new store, so it refuses their link.
  std::set<std::pair<std::uint32_t, std::uint32_t>> strangers = {};
  bool is_slowed = false;          // A fault, and not only the plan's hardware, causes one of the delays.
  bool has_absent_member = false;  // A member of the cluster does not work.
  bool has_old_program = false;
  std::string_view exception = {};  // why nothing can be required now; empty: there is no such reason

  friend bool operator==(const Conditions&, const Conditions&) = default;
};

}  // namespace chasqui::sim
