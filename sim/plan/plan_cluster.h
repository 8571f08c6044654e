// What is drawn for clusters of several nodes: how many, how they are wired, and how that wiring fails.
#pragma once

#include "sim/plan/plan.h"
#include "sim/plan/plan_draw.h"

namespace chasqui::sim {

// Above so many nodes none runs an old program, with which all talk to all; each has a shard; few join; and no run
// takes an hour.
constexpr std::uint32_t dozens_most = 48;

// If the caller has not fixed the topology, some clusters also get membership changes and cells.
[[nodiscard]] PlanOverrides with_drawn_changes(std::uint64_t seed, PlanOverrides overrides);
// Before people are drawn. Its draws are of a concern of their own: a seed that is no cluster stays as it was.
void draw_cluster_size(Plan& plan, const PlanOverrides& overrides);
// Is it one of the few that go on for long_run_seconds, most of which one shard has no quorum?
[[nodiscard]] bool draw_long_run(const Plan& plan, const PlanOverrides& overrides);
constexpr std::uint32_t long_run_seconds = 3'600;
// After all other families.
void draw_cluster_faults(Plan& plan, const PlanOverrides& overrides);
// In some runs, a hypervisor stops a machine's monotonic clock during its pauses.
void draw_stopped_clocks(Plan& plan);
// `few`: as many as were drawn for any plan.
[[nodiscard]] std::uint32_t draw_shards(const Plan& plan, std::uint32_t few);

}  // namespace chasqui::sim
