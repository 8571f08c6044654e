// Finds the users who keep exceeding a rate limit. It sees only rejections, so an accepted request costs nothing.
#pragma once

#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "core/base/bounds.h"
#include "core/base/ids.h"
#include "core/base/now.h"

namespace chasqui {

class FloodMeter {
 public:
  using Flood = std::pair<UserId, LimitId>;

  // A flood is a run of at least `rejections_min` rejections that has lasted `duration_min`. A pause ends the run.
  static constexpr std::uint64_t rejections_min = 20;
  static constexpr Duration duration_min = seconds(10);
  static constexpr Duration pause = seconds(30);
  static constexpr std::size_t runs_max = 64;  // A further run replaces one that has ended, or else the smallest.

  void count(UserId user, LimitId limit, MonoTime now);
  [[nodiscard]] std::vector<Flood> floods(MonoTime now) const;

 private:
  struct Run {
    MonoTime first{};
    MonoTime last{};
    std::uint64_t rejections = 0;

    [[nodiscard]] std::uint64_t size_at(MonoTime now) const { return now - last < pause ? rejections : 0; }
  };

  std::map<Flood, Run> runs_;
};

}  // namespace chasqui
