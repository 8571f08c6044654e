// Shards' states between nodes, as runtime/reactor/stream_files.h and storage/staging.h carry them out.
#pragma once

#include <cstdint>

#include "sim/virtual_node.h"
#include "sim/world/part.h"

namespace chasqui::sim {

class Streams : public Part {
 public:
  using Part::Part;
  [[nodiscard]] bool carry_out(VirtualNode& node, Time at, Output& output);  // false: it is about something else
  void check_readable(const VirtualNode& node, const RangeRead& range, StreamId stream = {});
  void served(VirtualNode& node, std::uint64_t token);
};

}  // namespace chasqui::sim
