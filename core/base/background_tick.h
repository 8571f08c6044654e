// The instants at which a core node does its background work (decisions/0052-background-tick.md).
//
// Watermarks, index updates and cursors do not set their own timers. They wait for a tick, so that all shards share one
// wake-up and one disk sync. Ticks are multiples of the wall clock, which makes them coincide on the nodes of a
// cluster. That only saves work: a wrong or jumping clock shifts the ticks, but never delays one by more than its
// period.
#pragma once

#include <cstdint>
#include <cstdlib>

#include "core/base/ids.h"
#include "core/base/now.h"

namespace chasqui {

class BackgroundTick {
 public:
  static constexpr Duration interval = milliseconds(50);

  // Follows the wall clock. Its rounding to milliseconds is ignored, or one tick would split into two.
  void observe(Now now) {
    const std::int64_t difference_ms = remainder(now.wall.ms, cycle_ms) - now.mono.ms();
    const std::int64_t drift_ms = remainder(difference_ms - offset_ms_ + cycle_ms / 2, cycle_ms) - cycle_ms / 2;
    if (std::abs(drift_ms) > 2) offset_ms_ = remainder(difference_ms, cycle_ms);
  }

  // Returns the first multiple of `period`, shifted by `phase`, that is not before `time`.
  [[nodiscard]] MonoTime round_up(MonoTime time, Duration period = interval, Duration phase = {}) const {
    if (time == MonoTime::never() || time.ns <= 0 || period.ns <= 0) return time;
    return time + Duration{remainder(phase.ns - milliseconds(offset_ms_).ns - time.ns % period.ns, period.ns)};
  }

 private:
  static constexpr std::int64_t cycle_ms = 60'000;  // periods that divide it are aligned across nodes

  [[nodiscard]] static std::int64_t remainder(std::int64_t value, std::int64_t divisor) {
    return (value % divisor + divisor) % divisor;
  }

  std::int64_t offset_ms_ = 0;  // the wall clock minus the monotonic clock, modulo cycle_ms
};

// The ticks of one shard. Work with a period of several ticks is spread over them by shard, which keeps each tick
// short.
class ShardTick {
 public:
  // `tick` must outlive this object.
  ShardTick(const BackgroundTick& tick, ShardId shard) : tick_(&tick), slot_(shard.value() * 2'654'435'761U >> 16) {}

  [[nodiscard]] MonoTime round_up(MonoTime time) const { return tick_->round_up(time); }
  [[nodiscard]] MonoTime next(Now now) const { return round_up(now.mono + Duration{1}); }
  // Returns the end of the period that contains `now`. A period of 0 ends immediately.
  [[nodiscard]] MonoTime next(Now now, std::uint64_t period_ms) const {
    if (period_ms == 0) return now.mono;
    const Duration period = limit_ms(period_ms);
    const auto ticks = static_cast<std::uint64_t>(period.ns / BackgroundTick::interval.ns);
    const auto slot = static_cast<std::int64_t>(ticks == 0 ? 0 : slot_ % ticks);
    return tick_->round_up(now.mono + Duration{1}, period, Duration{slot * BackgroundTick::interval.ns});
  }

 private:
  const BackgroundTick* tick_;
  std::uint64_t slot_;
};

}  // namespace chasqui
