// Decides when a process checks its attachments, and when it only sweeps the unreferenced ones.
//
// Both visit every file, so they are rare. After a replica has moved away, a few early sweeps free its files' space.
#pragma once

#include <algorithm>
#include <cstdint>
#include <set>
#include <utility>

#include "core/base/ids.h"

namespace chasqui {

class SweepSchedule {
 public:
  enum class Work : std::uint8_t { None, Sweep, FullCheck };
  using Replicas = std::set<std::pair<NodeId, ShardId>>;

  // The interval is that of the full checks, which include a sweep.
  explicit SweepSchedule(std::uint64_t interval_ms)
      : interval_ms_(std::clamp<std::uint64_t>(interval_ms, tick_ms_min, 3'600'000)),
        ticks_per_check_(std::min<std::uint64_t>(interval_ms_ / tick_ms_min, 20)) {}

  [[nodiscard]] std::uint64_t tick_ms() const { return interval_ms_ / ticks_per_check_; }

  // Call it once per tick. `may_delete` is false while a sweep would have no effect.
  [[nodiscard]] Work next(Replicas held, bool may_delete) {
    if (!std::ranges::includes(held, held_)) sweeps_owed_ = sweeps_per_departure;
    held_ = std::move(held);
    const bool is_owed = may_delete && sweeps_owed_ > 0;
    if (is_owed) --sweeps_owed_;
    if (ticks_++ % ticks_per_check_ == 0) return Work::FullCheck;
    return is_owed ? Work::Sweep : Work::None;
  }

 private:
  static constexpr std::uint64_t tick_ms_min = 100;
  // A file is deleted by the second sweep that finds no row for it, and the first may come before the rows are erased.
  static constexpr int sweeps_per_departure = 3;

  std::uint64_t interval_ms_;
  std::uint64_t ticks_per_check_;
  std::uint64_t ticks_ = 0;
  int sweeps_owed_ = 0;
  Replicas held_;
};

}  // namespace chasqui
