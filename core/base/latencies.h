// How long something took, counted by bounds: for the operator alone, nothing in the core looks at it.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>

#include "core/base/now.h"

namespace chasqui {

class Latencies {
 public:
  static constexpr std::array<std::int64_t, 12> bounds_ms = {1, 2, 5, 10, 20, 50, 100, 200, 500, 1'000, 2'000, 5'000};
  static_assert(std::ranges::is_sorted(bounds_ms), "add() takes the first bound that fits");

  void add(Duration time, std::uint32_t count = 1) {
    std::size_t bucket = 0;
    while (bucket < bounds_ms.size() && time > milliseconds(bounds_ms[bucket])) ++bucket;
    counts_[bucket] += count;
    sum_.ns += time.ns > 0 ? time.ns * count : 0;
  }
  // Each bound's own, not those below it; the last: above all bounds.
  [[nodiscard]] const std::array<std::uint64_t, bounds_ms.size() + 1>& counts() const { return counts_; }
  [[nodiscard]] Duration sum() const { return sum_; }

 private:
  std::array<std::uint64_t, bounds_ms.size() + 1> counts_{};
  Duration sum_;
};

}  // namespace chasqui
