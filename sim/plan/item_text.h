// The items of a plan in words, and warnings for those that did not happen as they are written.
#pragma once

#include <string>
#include <vector>

#include "sim/item_outcome.h"
#include "sim/plan/plan.h"

namespace chasqui::sim {

// Whether it disturbs the system, as opposed to using it.
[[nodiscard]] bool is_fault(ItemKind kind);

// Such as "crash of node 2 for 3 s".
[[nodiscard]] std::string describe(const Item& item, const Plan& plan);

// Such as "250 ms" or "1.5 s".
[[nodiscard]] std::string duration_text(Time duration);

// One sentence for each item that was skipped or reinterpreted. `outcomes` are those of a run that was not cut short.
[[nodiscard]] std::vector<std::string> item_warnings(const Plan& plan, const std::vector<ItemOutcome>& outcomes);

}  // namespace chasqui::sim
