// What a run has shown, for people and for programs.
#pragma once

#include <cstdint>
#include <string>

#include "sim/history_file/judge_history.h"
#include "sim/plan/plan.h"
#include "sim/world.h"

namespace chasqui::sim {

struct Elapsed {
  std::uint64_t wall_ns = 0;
  std::uint64_t cpu_ns = 0;
};

[[nodiscard]] std::string cpu_text(std::uint64_t cpu_ns, std::uint64_t events);  // one line

// `replay`: the command that runs it again.
[[nodiscard]] std::string report_text(const Plan& plan, const Report& report, const Elapsed& elapsed,
                                      const std::string& replay);
[[nodiscard]] std::string report_json(const Plan& plan, const Report& report, const Elapsed& elapsed,
                                      const std::string& replay);

// Of a history that was judged.
[[nodiscard]] std::string history_text(const std::string& path, const HistoryVerdict& history);

}  // namespace chasqui::sim
