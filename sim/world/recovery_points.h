// Restores from the simulated destination at the recovery points that commands and nodes report, for I54.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "core/backup/recovery_point.h"
#include "sim/virtual_node.h"
#include "sim/world/part.h"

namespace chasqui::sim {

class RecoveryPoints : public Part {
 public:
  using Part::Part;

  // Whenever a node reads its clock.
  void observe_clock(const VirtualNode& node);
  void sample();  // now and then while the run lasts
  [[nodiscard]] std::string unsettled() const;
  // After a successful round during an outage of the bucket, with the positions that the round has confirmed.
  void check_text(const std::vector<ReplicaPosition>& replicas) const;
  void check_at_the_end();

 private:
  [[nodiscard]] backup::Inventory survey() const;
  [[nodiscard]] WallTime true_time() const { return {wall_at_start_ms + now() / millisecond}; }
  void restore(const backup::Inventory& inventory, std::int64_t time_ms, const char* reported_by) const;
  [[nodiscard]] std::string restore_shard(const backup::ShardInventory& archive, ShardId shard, std::int64_t time_ms,
                                          SimStore& store) const;
  void check_for_gaps(const backup::Inventory& inventory) const;

  // The true time at which any clock first showed at least that second.
  std::map<std::int64_t, Time> first_shown_;
  std::map<std::int64_t, Time> reported_;  // by nodes, and when first
  Time next_sample_ = 0;
  Time next_restore_ = 0;
};

}  // namespace chasqui::sim
