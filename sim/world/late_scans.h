// Delays the scans from which a leader builds Expire and ForgetBlobs commands (knob `late_scan_ms`). These commands
// then reach the log after the message was deleted, or after the file was uploaded or referenced again.
#pragma once

#include <cstdint>
#include <set>

#include "sim/virtual_node.h"
#include "sim/world/part.h"

namespace chasqui::sim {

class LateScans : public Part {
 public:
  using Part::Part;

  // Returns true if the completion of the read `token` was rescheduled. A read is postponed at most once.
  [[nodiscard]] bool postpone(const VirtualNode& node, std::uint64_t token);

 private:
  std::set<std::uint64_t> postponed_;
};

}  // namespace chasqui::sim
