// Delays the scans from which a leader builds Expire and ForgetBlobs commands (knob `late_scan_ms`). These commands
// then reach the log after the message was deleted, or after the file was uploaded or referenced again.
// It also delays the prefetches of a node (item `stuck_prefetch`).
#pragma once

#include <cstdint>
#include <map>
#include <set>

#include "sim/virtual_node.h"
#include "sim/world/part.h"

namespace chasqui::sim {

class LateScans : public Part {
 public:
  using Part::Part;

  void stick_prefetches(const VirtualNode& node, const Item& item);
  [[nodiscard]] bool has_stuck_prefetches(const VirtualNode& node) const {
    return stuck_until_.contains(node.index) && stuck_until_.at(node.index) > now();
  }
  // Returns true if the completion of the read `token` was rescheduled. A scan is postponed at most once.
  [[nodiscard]] bool postpone(const VirtualNode& node, std::uint64_t token);

 private:
  std::set<std::uint64_t> postponed_;
  std::map<std::uint32_t, Time> stuck_until_;  // by node
};

}  // namespace chasqui::sim
