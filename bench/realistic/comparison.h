// Summarizes the figures of two servers over pairs of runs.
#pragma once

#include <array>
#include <vector>

#include "bench/harness/report.h"

namespace chasqui::bench::realistic {

using RunPair = std::array<Report, 2>;  // before and after, under the same traffic

// Returns an object for each figure. A number has the medians `before` and `after`, and over the pairs the median
// `difference` (after - before) and `ratio` (after / before) with `ratio_min` and `ratio_max`. A member is null if it
// is undefined in any pair. A text has `before` and `after`, each with the values of all runs.
[[nodiscard]] Report compare_runs(const std::vector<RunPair>& pairs);

void print_comparison(const Report& comparison);

}  // namespace chasqui::bench::realistic
