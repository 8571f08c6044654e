// I72. Slow nodes. If one process is slow, it names the resource and leads no shard within 30 s, after which messages
// are fast again. It takes its shards back gradually, and not after each of many relapses. No other process is blamed,
// and no leadership moves if all are slow or one is only busy.
//
// It judges only plans with the knob healed_ms, whose only faults must be Degrade items.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <tuple>
#include <utility>
#include <vector>

#include "sim/cluster_shape.h"
#include "sim/invariants/invariant.h"

namespace chasqui::sim {

class SlowNodes : public Invariant {
 public:
  explicit SlowNodes(ClusterShape shape) : Invariant(72, "slow nodes"), shape_(std::move(shape)) {}
  [[nodiscard]] bool needed() const override { return false; }
  [[nodiscard]] bool tapped() const override { return true; }

  void see(Time at, const Fact& fact) override;
  void finish(Time at) override;

 private:
  [[nodiscard]] bool is_slowed(std::uint32_t node) const { return slowed_.contains(shape_.process_of[node]); }
  [[nodiscard]] bool must_give_way() const { return slowed_.size() == 1 && fault_.kind != Slowness::Kind::Busy; }
  [[nodiscard]] bool must_stay() const;
  void leader_changed(Time at, const LeadChanged& fact);
  void send_taken(Time at, const FrameTaken& fact);

  ClusterShape shape_;
  std::set<std::uint32_t> slowed_;  // processes
  Slowness fault_;                  // the last one
  Time fault_began_ = 0;
  std::uint32_t faults_ = 0;
  bool was_named_ = false;
  std::map<ShardId, std::uint32_t> leaders_;
  std::map<ShardId, std::uint32_t> leaders_before_;  // the first fault
  std::map<ShardId, std::uint32_t> returns_;         // to the slow process, since then
  std::vector<Time> returned_at_;
  std::map<std::tuple<std::uint32_t, SessionId, std::uint64_t>, Time> sends_;  // unanswered, by node and request
  std::vector<Time> latencies_;
};

}  // namespace chasqui::sim
