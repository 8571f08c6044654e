#include "runtime/telemetry/flood_meter.h"

#include <gtest/gtest.h>

namespace chasqui::flood_meter_test {
namespace {

constexpr LimitId sends = LimitId::send_device_burst;

MonoTime at(std::int64_t second) {
  return MonoTime{} + seconds(second);
}

TEST(FloodMeter, bursts_rare_retries_and_anonymous_requests_are_not_floods) {
  FloodMeter meter;
  for (int second = 0; second < 100; ++second) {
    for (int i = 0; second % 40 == 0 && i < 1'000; ++i) meter.count(UserId(1), sends, at(second));
    if (second % 10 == 0) meter.count(UserId(2), sends, at(second));
    meter.count(UserId(), sends, at(second));
    EXPECT_TRUE(meter.floods(at(second)).empty()) << second;
  }
}

TEST(FloodMeter, a_flood_is_found_among_many_users_until_it_pauses) {
  FloodMeter meter;
  std::uint64_t other = 100;
  for (int second = 0; second <= 10; ++second) {
    for (int i = 0; i < 2; ++i) meter.count(UserId(1), sends, at(second));
    for (int i = 0; i < 500; ++i) meter.count(UserId(++other), sends, at(second));
  }
  EXPECT_TRUE(meter.floods(at(39)) == std::vector{FloodMeter::Flood(UserId(1), sends)});
  EXPECT_TRUE(meter.floods(at(40)).empty());
}

TEST(FloodMeter, ended_floods_make_room_and_the_table_is_bounded) {
  FloodMeter meter;
  for (int second = 0; second < 100; ++second) {
    for (std::uint64_t user = 100; user < 300; ++user) meter.count(UserId(user), sends, at(second));
  }
  EXPECT_LE(meter.floods(at(100)).size(), FloodMeter::runs_max);
  for (int second = 200; second < 220; ++second) {
    for (std::uint64_t user = 1; user <= 3; ++user) meter.count(UserId(user), sends, at(second));
  }
  EXPECT_EQ(meter.floods(at(220)).size(), 3U);
}

}  // namespace
}  // namespace chasqui::flood_meter_test
