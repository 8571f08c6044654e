// I74. Repair costs what was missed. A replica that was only absent, and for less than `log_retention_ms`, installs no
// snapshot. A replica that has installed one needs no second one, however long the copy took while writes continued,
// unless it was interrupted or its shard has changed leaders. I34 bounds the duration of the copy itself.
#pragma once

#include <map>
#include <set>
#include <utility>

#include "core/base/bounds.h"
#include "sim/cluster_shape.h"
#include "sim/invariants/invariant.h"

namespace chasqui::sim {

class CatchUp : public Invariant {
 public:
  CatchUp(const Limits& limits, const ClusterShape& shape);
  void see(Time at, const Fact& fact) override;
  [[nodiscard]] bool tapped() const override { return true; }
  [[nodiscard]] bool needed() const override { return false; }

 private:
  using Replica = std::pair<std::uint32_t, ShardId>;
  void check_install(Time at, const ReplicaInstalls& fact);

  Time retention_;
  bool has_budget_;
  bool may_need_copies_;                 // in every shard
  bool may_lose_log_ = false;            // even that of a running copy
  std::set<ShardId> with_new_replicas_;  // Their replicas have less log than the others.
  std::set<Replica> copying_;            // without any disturbance so far
  std::map<ShardId, Time> led_since_;    // the last change of leaders
  std::map<std::uint32_t, Time> hindered_until_;
  std::map<Replica, std::uint64_t> sources_;  // of the last copy
  std::map<Replica, Time> copied_;            // without any disturbance since, with the time at which the copy ended
};

}  // namespace chasqui::sim
