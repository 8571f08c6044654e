#include "core/node/cluster/degradation.h"

#include <algorithm>

#include "core/base/check.h"

namespace chasqui {

bool Degradation::has(ResourceCondition::State state) const {
  return std::ranges::count(conditions_, state, &ResourceCondition::state) > 0;
}

void Degradation::update(MonoTime now, const PerResource<DelayComparison>& delays, bool is_busy, Outputs& out) {
  using enum ResourceCondition::State;
  for (std::size_t resource = 0; resource < delays.size(); ++resource) {
    const DelayComparison& delay = delays[resource];
    ResourceCondition& condition = conditions_[resource];
    // Idle peers measure nothing, so a slow node remembers what they reported.
    const Duration reported = condition.state == Slow ? delay.faster_peers : delay.peers;
    const Duration peers = reported.ns > 0 ? reported : condition.peers;
    const std::int64_t limit_ns = slow_factor * peers.ns + delay.margin.ns;
    if (condition.state == Slow) {
      if (delay.sustained.ns <= limit_ns / 2) condition.state = Recovering;
    } else if (peers.ns > 0 && !is_busy && std::min(delay.sustained, delay.last_second).ns > limit_ns) {
      condition = {Slow, delay.sustained, peers};
      out.push_back(
          Note{NoteKind::NodeDegraded, {}, {}, resource, static_cast<std::uint64_t>(delay.sustained.ns / 1'000'000)});
    }
  }
  advance(now, out);
}

void Degradation::advance(MonoTime now, Outputs& out) {
  if (is_slow()) {
    if (returns_at_ && withheld_percent_ < 100) {
      const bool is_relapse = now < *returns_at_ + relapse_period;
      probation_ = is_relapse ? std::min(Duration{2 * probation_.ns}, probation_max) : probation_min;
    }
    returns_at_ = now + probation_;
    withheld_percent_ = 100;
  }
  if (withheld_percent_ == 0 || !returns_at_ || now < *returns_at_) return;
  if (withheld_percent_ == 100) {
    conditions_ = {};
    out.push_back(Note{NoteKind::NodeRecovered, {}, {}, 0, 0});
  }
  const std::int64_t remaining_ns = std::max<std::int64_t>(0, (*returns_at_ + return_period - now).ns);
  withheld_percent_ = static_cast<std::uint32_t>(99 * remaining_ns / return_period.ns);
}

void Degradation::check_invariants() const {
  CHASQUI_ASSERT(probation_ >= probation_min && probation_ <= probation_max, "a recovered node leads again");
  CHASQUI_ASSERT((is_slow() || has(ResourceCondition::State::Recovering)) == (withheld_percent_ == 100),
                 "a node names a resource for exactly as long as it declines all shards");
  CHASQUI_ASSERT(withheld_percent_ == 0 || returns_at_, "only a node that was slow declines shards");
  for (const ResourceCondition& condition : conditions_)
    CHASQUI_ASSERT((condition.state == ResourceCondition::State::Healthy) == (condition.peers.ns == 0),
                   "a node is slow only in comparison with its peers");
}

}  // namespace chasqui
