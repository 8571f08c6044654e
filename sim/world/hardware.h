// Faults of what nodes run on: disks that are slow, full, fail, rot or lie; CPUs and clocks.
#pragma once

#include <string>

#include "sim/virtual_node.h"
#include "sim/world/part.h"

namespace chasqui::sim {

class Hardware : public Part {
 public:
  using Part::Part;

  // Items of the plan.
  void slow_disk(VirtualNode& node, const Item& item) const;
  void stick_disk(VirtualNode& node, const Item& item) const;
  void fill_disk(VirtualNode& node, const Item& item);
  static void fail_a_sync(VirtualNode& node, const Item& item);
  void slow_cpu(VirtualNode& node, const Item& item) const;
  void degrade(const VirtualNode& node, const Item& item) const;  // its whole machine
  void freeze_clock(VirtualNode& node, const Item& item) const;
  void jump_clock(const VirtualNode& node, const Item& item) const;  // of its whole machine
  void set_clocks() const;
  void damage(VirtualNode& node, const Item& item);
  void wipe(VirtualNode& node, const Item& item);
  void rot(VirtualNode& node, const Item& item);
  void begin_to_lie(VirtualNode& node, const Item& item);
  void lose_syncs(VirtualNode& node, const Item& item);  // what it only said to be synced
  void heal(VirtualNode& node);

  void tell_pressure(VirtualNode& node);
  [[nodiscard]] bool sync_stops(VirtualNode& node);  // true: it fails, and the process has stopped
  [[nodiscard]] bool may_start(VirtualNode& node);   // looks at the disk, as a program does when it starts

 private:
  // Why a node whose disk was emptied does not start; empty: it does, or its disk was not.
  [[nodiscard]] std::string wiped(VirtualNode& node) const;
};

}  // namespace chasqui::sim
