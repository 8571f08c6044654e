#include "runtime/reactor/load_meter.h"

#include <gtest/gtest.h>

namespace chasqui::load_meter_test {
namespace {

struct LoadMeterTest : ::testing::Test {
  // Runs 200 turns of a millisecond, of which `busy_us` are work.
  void work(std::int64_t busy_us) {
    for (int turn = 0; turn < 200; ++turn) {
      const MonoTime begin = now + Duration{busy_us * 1'000};
      now = now + milliseconds(1);
      meter.waited(begin, now);
    }
  }

  LoadMeter meter;
  MonoTime now = MonoTime() + seconds(9);
};

TEST_F(LoadMeterTest, a_thread_is_saturated_only_while_it_hardly_sleeps) {
  work(800);
  EXPECT_FALSE(meter.is_saturated());
  work(990);
  EXPECT_TRUE(meter.is_saturated());
  work(300);
  EXPECT_FALSE(meter.is_saturated());
}

TEST_F(LoadMeterTest, the_first_event_after_a_pause_finds_the_thread_rested) {
  work(1'000);
  ASSERT_TRUE(meter.is_saturated());
  EXPECT_TRUE(meter.waited(now, now + seconds(1)));
  EXPECT_FALSE(meter.is_saturated());
}

}  // namespace
}  // namespace chasqui::load_meter_test
