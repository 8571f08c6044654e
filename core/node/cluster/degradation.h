// Decides whether this node is too slow to lead shards, and when it may lead them again
// (docs/decisions/0064-degraded-nodes.md).
//
//   healthy -> slow -> recovering, for a probation -> taking its shards back one by one -> healthy
#pragma once

#include <cstdint>
#include <optional>

#include "core/base/performance.h"
#include "core/io.h"

namespace chasqui {

// The delay of one resource. Zero means unknown.
struct DelayComparison {
  Duration sustained;    // what this node has reached in several recent seconds
  Duration last_second;  // on this node
  Duration margin;       // a difference that users would not notice, or that another resource explains
  Duration peers = {};   // what most of its peers have stayed within
  // The same for their fastest quarter. A slow node has not recovered just because a second one has become slow.
  Duration faster_peers = {};
};

class Degradation {
 public:
  static constexpr std::int64_t slow_factor = 4;
  static constexpr Duration probation_min = seconds(30);
  static constexpr Duration probation_max = seconds(480);
  static constexpr Duration return_period = seconds(30);
  static constexpr Duration relapse_period = seconds(600);  // a relapse within it doubles the probation

  // Must be called every second. A node that `is_busy` with its own work does not become slow.
  void update(MonoTime now, const PerResource<DelayComparison>& delays, bool is_busy, Outputs& out);

  [[nodiscard]] bool is_slow() const { return has(ResourceCondition::State::Slow); }
  // The share of its home shards that this node should not lead.
  [[nodiscard]] std::uint32_t withheld_percent() const { return withheld_percent_; }
  [[nodiscard]] const PerResource<ResourceCondition>& conditions() const { return conditions_; }
  void check_invariants() const;

 private:
  [[nodiscard]] bool has(ResourceCondition::State state) const;
  void advance(MonoTime now, Outputs& out);

  PerResource<ResourceCondition> conditions_;
  Duration probation_ = probation_min;
  std::optional<MonoTime> returns_at_;  // the end of the current or last probation
  std::uint32_t withheld_percent_ = 0;
};

}  // namespace chasqui
