// Nodes: when each steps and with what, what it hands out, and its life and death; and the disk of its log.
//
// A node takes one input at a time, and what comes meanwhile waits in its inbox. It is woken at its next_deadline(),
// late and never early. A crash leaves of its disks what chance says: any prefix of the appends that were not
// acknowledged, and any version of the store that the log can bring forward again.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "core/node.h"
#include "sim/tap.h"
#include "sim/virtual_node.h"
#include "sim/world/part.h"

namespace chasqui::sim {

class Nodes : public Part, public Many<std::unique_ptr<VirtualNode>> {
 public:
  Nodes(Course& course, Parts& world);

  void rises(VirtualNode& node);
  // `survivors`: SimLog::crash; none: drawn.
  void crashes(VirtualNode& node, Time down, std::optional<std::size_t> survivors = std::nullopt);
  void heal();

  void feed(VirtualNode& node, Input input);                     // steps it as soon as its CPU is free
  void carry_out(VirtualNode& node, Time at, Outputs& outputs);  // node_outputs.cc

  // What was to happen then, and does.
  void runs(VirtualNode& node);
  void wakes(VirtualNode& node, Time meant);
  void log_synced(VirtualNode& node);
  void flush_soon(VirtualNode& node);
  void flush_due(VirtualNode& node);
  void flush_done(VirtualNode& node);
  void read_served(VirtualNode& node, std::uint64_t token);

  [[nodiscard]] std::span<const std::unique_ptr<VirtualNode>> of_process(std::uint32_t process) const;
  [[nodiscard]] std::vector<Tap>& taps() { return taps_; }  // by node
  [[nodiscard]] std::uint64_t steps() const { return steps_; }
  [[nodiscard]] std::uint64_t killed() const { return killed_; }

 private:
  void join_cluster(const VirtualNode& node, NodeConfig& config) const;
  void save_clock(VirtualNode& node) const;
  void step(VirtualNode& node, Input input);
  void put_back(VirtualNode& node);
  void set_wake(VirtualNode& node);
  void measure(VirtualNode& node);
  void begin_sync(VirtualNode& node);
  void carry_out(VirtualNode& node, LogAppend& append);
  void carry_out(VirtualNode& node, Time at, Read& read);

  std::vector<Tap> taps_;
  std::uint64_t steps_ = 0;
  std::uint64_t killed_ = 0;
  std::string record_;  // for the hash; kept, so that its memory is used again
};

}  // namespace chasqui::sim
