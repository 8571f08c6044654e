// Part of I71: decides whether the servers must make progress, and how long an operation may take.
//
// The rule applies once the faults have stopped changing for long enough, while the load is within capacity. An
// operation then has to succeed if one working node, the hub, has two-way links to the user's node and to a mutually
// connected majority of each shard that the operation needs. The hub may be the user's node or one of those replicas.
//
// Whether it applies does not depend on which node leads, or on any other decision of the core.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "absl/container/inlined_vector.h"
#include "core/base/bounds.h"
#include "sim/cluster_shape.h"
#include "sim/conditions.h"

namespace chasqui::sim {

class ProgressRule {
 public:
  using Shards = absl::InlinedVector<ShardId, 3>;  // empty: all of them

  // For a dial (5 s), an election (3 s) and a tunnel (4 s). The injected delays are added.
  static constexpr Time recovery = 12 * second;
  // For the rare delays of a single frame, and for the hashing of a password.
  static constexpr Time slack = 1'500 * millisecond;

  ProgressRule(const Limits& limits, ClusterShape shape) : limits_(limits), shape_(std::move(shape)) {}

  void see(Time at, const Fact& fact);

  // Whether the faults are still those that have been in effect for long enough at `began`.
  [[nodiscard]] bool is_steady_since(Time began) const;
  // Whether an operation that began at `began` must succeed. Without a node, only its shards must reach each other.
  [[nodiscard]] bool applies(Time began, std::optional<std::uint32_t> node, const Shards& shards);
  // The time for so many consecutive requests to a leader, each of which may need a commit.
  [[nodiscard]] Time bound(int requests) const;
  // What a planned change of leader adds to an operation that began at `began`. I75 bounds the number of such changes.
  [[nodiscard]] Time handover_delay(Time began, const Shards& shards) const;
  // False if the delays alone can exceed the deadline of such an operation.
  [[nodiscard]] bool has_capacity(int requests) const;
  [[nodiscard]] bool is_feed_saturated(Time since, ShardId shard) const;
  [[nodiscard]] bool has_fault() const;
  [[nodiscard]] bool has_old_program() const { return conditions_.has_old_program; }
  [[nodiscard]] bool has_cuts() const { return !cuts_.empty(); }
  [[nodiscard]] const Conditions& conditions() const { return conditions_; }
  [[nodiscard]] const ClusterShape& shape() const { return shape_; }
  // Whether the node runs, and has had no link to another process since `since`.
  [[nodiscard]] bool is_isolated(Time since, std::uint32_t node) const;

 private:
  // Counts work in consecutive windows of time.
  struct Load {
    Time window_ends = 0;
    std::uint64_t count = 0;
    Time saturated_at = -recovery;

    // `capacity` units of work take `period`.
    void add(Time at, std::uint64_t units, std::uint64_t capacity, Time period);
  };
  struct Shard {
    Time changed_at = 0;  // its replicas
    Time handed_over_at = -recovery;
    bool is_silent = false;
    std::set<std::uint32_t> copying;  // These three kinds of replicas cannot be part of a majority.
    std::set<std::uint32_t> lost;
    std::set<std::uint32_t> stopped;
    Load commands;
    Load notices;
  };

  void see_fault(Time at, const Fact& fact);
  void see_replicas(Time at, const Fact& fact);
  void see_load(Time at, const LoggedEntry& entry);
  void change(Time at);
  Shard& change(Time at, ShardId shard);
  [[nodiscard]] Time round() const;
  [[nodiscard]] Time settling_time() const;
  [[nodiscard]] bool is_settled(Time began, ShardId shard) const;
  [[nodiscard]] bool are_linked(std::uint32_t a, std::uint32_t b) const;
  [[nodiscard]] bool reaches_majority(std::uint32_t hub, ShardId id);
  [[nodiscard]] bool has_hub(std::optional<std::uint32_t> node, const Shards& shards);
  [[nodiscard]] Shards all_shards() const;

  Limits limits_;
  ClusterShape shape_;
  Conditions conditions_;
  std::set<std::pair<std::uint32_t, std::uint32_t>> cuts_;  // from one process to another
  Time changed_at_ = 0;
  std::map<ShardId, Shard> shards_;
  std::map<std::pair<std::uint32_t, ShardId>, bool> majorities_;  // a cache of reaches_majority()
};

}  // namespace chasqui::sim
