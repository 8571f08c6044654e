// Measures the real time and the CPU time of a run.
#pragma once

#include <chrono>
#include <cstdint>
#include <ctime>

#include "sim/report/report.h"

namespace chasqui::sim {

class Stopwatch {
 public:
  [[nodiscard]] Elapsed elapsed() const {
    const std::chrono::nanoseconds wall = std::chrono::steady_clock::now() - wall_start_;
    return {static_cast<std::uint64_t>(wall.count()),
            static_cast<std::uint64_t>(std::clock() - cpu_start_) * (1'000'000'000 / CLOCKS_PER_SEC)};
  }

 private:
  std::chrono::steady_clock::time_point wall_start_ = std::chrono::steady_clock::now();
  std::clock_t cpu_start_ = std::clock();
};

}  // namespace chasqui::sim
