// Restarts a node from an old copy of its disk, and exchanges store generations between all nodes as the runtime does
// (core/meta/stale_stores.h). Active only in plans with a StaleDisk item.
#pragma once

#include <optional>
#include <vector>

#include "core/meta/stale_stores.h"
#include "sim/virtual_node.h"
#include "sim/world/part.h"

namespace chasqui::sim {

class StaleDisks : public Part {
 public:
  StaleDisks(Course& course, Parts& world);

  void copy(const VirtualNode& node, const Item& item);
  void advance(VirtualNode& node);  // for each ItemEnds event of the item

  void started(const VirtualNode& node);
  void synced(const VirtualNode& node);
  // Returns false if the node finds its store stale, and must not use the link.
  [[nodiscard]] bool linked(VirtualNode& node, const VirtualNode& peer);

 private:
  enum class Phase : std::uint8_t { Waiting, Copied, Restored, Detected, Replaced };
  struct Disk {
    std::uint64_t generation = 0;
    meta::StaleStores detector{{}, {}};
    std::set<std::uint32_t> peers;  // linked since the node's start
  };

  [[nodiscard]] meta::StaleStores::Generation generation_of(std::uint32_t node) const;
  void restore(VirtualNode& node);

  const Item* item_ = nullptr;
  Phase phase_ = Phase::Waiting;
  std::vector<Disk> disks_;  // by node
  SimLog copied_log_;
  std::vector<Row> copied_rows_;
  std::uint64_t copied_generation_ = 0;
};

}  // namespace chasqui::sim
