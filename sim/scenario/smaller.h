// Reduces a failing scenario to the steps that matter. The servers and the seed stay the same.
#pragma once

#include <algorithm>
#include <cstddef>
#include <functional>

#include "sim/scenario/scenario.h"
#include "sim/scenario/step_parser.h"
#include "sim/scenario/verbs.h"

namespace chasqui::sim::scenario {

[[nodiscard]] inline Scenario shrink(Scenario failing, const std::function<bool(const Scenario&)>& still_fails) {
  const auto take = [&](const std::function<void(Scenario&)>& change) {
    Scenario candidate = failing;
    change(candidate);
    const auto is_valid = [&](const Step& step) {
      using enum Verb::Operand;
      const Verb::Operand operand = step.verb->operand;
      if (operand == People) return step.number <= candidate.people && step.number != failing.people;
      return (operand != Shard && operand != ShardOn && operand != ShardMove) || step.number < candidate.shards;
    };
    const bool has_same_sizes = candidate.people == failing.people && candidate.shards == failing.shards;
    const auto fits = [&](const Step& step) {
      return (has_same_sizes || is_valid(step)) && check_step(step, candidate).ok();
    };
    if (!std::ranges::all_of(candidate.steps, fits) || !still_fails(candidate)) return false;
    failing = candidate;
    return true;
  };
  for (bool is_smaller = true; is_smaller;) {
    is_smaller = false;
    for (std::size_t i = failing.steps.size(); i-- > 0 && failing.steps.size() > 1;)
      is_smaller |= take([i](Scenario& one) { one.steps.erase(one.steps.begin() + static_cast<std::ptrdiff_t>(i)); });
    if (failing.shards > 1) is_smaller |= take([](Scenario& one) { one.shards /= 2; });
    if (failing.people < 4 || failing.messages_per_1000_s < 200) continue;
    is_smaller |= take([](Scenario& one) {
      one.people /= 2;
      one.messages_per_1000_s /= 2;
    });
  }
  return failing;
}

}  // namespace chasqui::sim::scenario
