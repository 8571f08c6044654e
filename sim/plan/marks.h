// The marks of the core's rare branches (CHASQUI_MARK), at which a plan can aim a fault. ci/checks/points holds this
// list against the core.
#pragma once

#include <span>
#include <string_view>

namespace chasqui::sim {

// Those that only a plan with changing nodes can reach, and the others.
[[nodiscard]] std::span<const std::string_view> marks_of_moves();
[[nodiscard]] std::span<const std::string_view> marks_without_moves();
[[nodiscard]] std::span<const std::string_view> marks_of_idle();  // of quiesced shards and uncached rows

// The latter, split into those that need the workload of plan_push.h and the others.
[[nodiscard]] std::span<const std::string_view> marks_of_push();
[[nodiscard]] std::span<const std::string_view> marks_without_push();

// Of the latter, those that a plan without a group can reach.
[[nodiscard]] std::span<const std::string_view> marks_without_groups();

// Those of the continuous backup and of cells, which are in none of the lists above.
[[nodiscard]] std::span<const std::string_view> marks_of_archive();
[[nodiscard]] std::span<const std::string_view> marks_of_cells();

// Why no plan reaches this mark; empty: plans must.
[[nodiscard]] std::string_view why_unreached(std::string_view mark);

}  // namespace chasqui::sim
