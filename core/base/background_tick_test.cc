#include "core/base/background_tick.h"

#include <gtest/gtest.h>

#include <map>

namespace chasqui::background_tick_test {
namespace {

constexpr std::int64_t wall_ms = 1'800'000'000'000;

TEST(BackgroundTick, nodes_with_different_uptimes_tick_at_the_same_wall_time) {
  for (const std::int64_t uptime_ms : {7, 1'234, 86'400'013}) {
    const Now now{MonoTime{} + milliseconds(uptime_ms), {wall_ms + 20}};
    BackgroundTick tick;
    tick.observe(now);
    EXPECT_EQ(tick.round_up(now.mono), now.mono + milliseconds(30)) << uptime_ms;
  }
}

TEST(BackgroundTick, the_rounding_of_the_wall_clock_does_not_split_a_tick) {
  BackgroundTick tick;
  std::map<MonoTime, int> deadlines;
  for (std::int64_t us = 0; us < 40'000; us += 130) {
    const Now now{{1'017'600'000 + us * 1'000}, {wall_ms + 5 + us / 1'000}};
    tick.observe(now);
    ++deadlines[ShardTick(tick, ShardId(static_cast<std::uint64_t>(us) % 64)).next(now, 50)];
  }
  EXPECT_EQ(deadlines.size(), 1U);
}

TEST(BackgroundTick, a_jump_of_the_wall_clock_delays_nothing_by_more_than_its_period) {
  BackgroundTick tick;
  Now now{{1'000'000'000}, {}};
  for (const std::int64_t wall : {wall_ms, wall_ms - 3'600'017, std::int64_t{-5}, INT64_MAX, INT64_MIN}) {
    now = {now.mono + milliseconds(7), {wall}};
    tick.observe(now);
    for (const std::int64_t period_ms : {1, 17, 50, 333, 1'000}) {
      const MonoTime due = ShardTick(tick, ShardId(9)).next(now, static_cast<std::uint64_t>(period_ms));
      EXPECT_GT(due, now.mono);
      EXPECT_LE(due, now.mono + milliseconds(period_ms));
    }
  }
}

TEST(BackgroundTick, slow_work_is_spread_over_the_ticks_of_its_period) {
  const BackgroundTick tick;
  std::map<MonoTime, int> shards_due;
  for (std::uint64_t shard = 0; shard < 64; ++shard) ++shards_due[ShardTick(tick, ShardId(shard)).next({{1}, {}}, 250)];
  ASSERT_EQ(shards_due.size(), 5U);
  for (const auto& [due, shards] : shards_due) {
    EXPECT_EQ(tick.round_up(due), due);
    EXPECT_LE(shards, 18);
  }
}

}  // namespace
}  // namespace chasqui::background_tick_test
