#include "runtime/media/sweep_schedule.h"

#include <gtest/gtest.h>

#include <string>

namespace chasqui::sweep_schedule_test {
namespace {

// One character for each tick.
std::string run(SweepSchedule& schedule, int ticks, const SweepSchedule::Replicas& held, bool may_delete = true) {
  std::string work;
  for (; ticks > 0; --ticks) work += ".sC"[static_cast<int>(schedule.next(held, may_delete))];
  return work;
}

TEST(SweepSchedule, sweeps_early_only_after_a_replica_has_left) {
  const std::pair first{NodeId(1), ShardId(0)};
  const std::pair second{NodeId(1), ShardId(1)};
  SweepSchedule schedule(3'600'000);
  EXPECT_EQ(schedule.tick_ms(), 180'000U);
  EXPECT_EQ(run(schedule, 4, {first}), "C...");
  EXPECT_EQ(run(schedule, 4, {first, second}), "....");
  EXPECT_EQ(run(schedule, 4, {second}, false), "....");
  EXPECT_EQ(run(schedule, 10, {second}), "sss.....C.");
}

TEST(SweepSchedule, keeps_a_short_interval) {
  SweepSchedule schedule(1);
  EXPECT_EQ(schedule.tick_ms(), 100U);
  EXPECT_EQ(run(schedule, 3, {}), "CCC");
}

}  // namespace
}  // namespace chasqui::sweep_schedule_test
