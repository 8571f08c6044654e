// At one random moment of a cluster's run, whatever faults are active, treats some processes as permanently lost.
// It recovers the cluster from copies of the others' disks, for I79. The run itself continues unchanged.
#pragma once

#include <set>

#include "core/base/process_numbers.h"
#include "core/meta/placement.h"
#include "sim/world/part.h"

namespace chasqui::testing::restoring {
struct DamagedCluster;
}

namespace chasqui::sim {

class Recoveries : public Part {
 public:
  using Part::Part;

  void sample();  // after each step of a node

 private:
  [[nodiscard]] state::ClusterMap map_of(std::uint32_t process) const;
  [[nodiscard]] bool can_survive(std::uint32_t process) const;
  void add_survivor(std::uint32_t process, testing::restoring::DamagedCluster& cluster) const;
  void add_backup(testing::restoring::DamagedCluster& cluster) const;
  [[nodiscard]] std::set<ShardId> shards_with_majority(const meta::Placement& placement,
                                                       const std::set<ProcessId>& survivors) const;
  void recover() const;

  bool is_done_ = false;
};

}  // namespace chasqui::sim
