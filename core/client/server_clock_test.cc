#include "core/client/server_clock.h"

#include <gtest/gtest.h>

namespace chasqui::client {
namespace {

constexpr std::int64_t day_ms = 86'400'000;

Now at(std::int64_t mono_ms, std::int64_t wall_ms) {
  return {{mono_ms * 1'000'000}, {wall_ms}};
}

TEST(ServerClock, what_a_server_said_counts_whatever_becomes_of_the_devices_clock) {
  ServerClock clock;
  clock.on_time(at(1'000, 5 * day_ms), 2 * day_ms);
  EXPECT_EQ(clock.at(at(1'000, 5 * day_ms)).ms, 2 * day_ms);
  EXPECT_EQ(clock.at(at(3'000, 9 * day_ms)).ms, 2 * day_ms + 2'000) << "somebody has set it";
  clock.on_log_time(at(3'000, 0), 2 * day_ms);
  EXPECT_EQ(clock.at(at(3'000, 0)).ms, 2 * day_ms + 2'000) << "an old event says nothing";
  clock.on_log_time(at(3'000, 0), 2 * day_ms + 60'000);
  EXPECT_EQ(clock.at(at(3'000, 0)).ms, 2 * day_ms + 60'000);
}

TEST(ServerClock, a_jump_of_the_servers_clock_counts_only_if_the_devices_clock_agrees) {
  ServerClock clock;
  clock.on_time(at(0, 3 * day_ms), day_ms);
  clock.on_log_time(at(0, 3 * day_ms), 365 * day_ms);
  clock.on_unconfirmed_time(at(0, 3 * day_ms), 365 * day_ms);
  EXPECT_EQ(clock.at(at(0, 3 * day_ms)).ms, day_ms);
  clock.on_log_time(at(0, 3 * day_ms), 3 * day_ms);
  EXPECT_EQ(clock.at(at(0, 3 * day_ms)).ms, 3 * day_ms) << "the server was down for two days";
}

TEST(ServerClock, before_a_server_is_heard_the_own_clock_counts_as_it_was_off_last) {
  ServerClock before;
  before.on_time(at(0, 5 * day_ms + 400), 2 * day_ms);
  EXPECT_EQ(before.ahead_ms(), 3 * day_ms);
  ServerClock clock;
  clock.replay(before.ahead_ms());
  EXPECT_EQ(clock.at(at(0, 6 * day_ms)).ms, 3 * day_ms);
  EXPECT_EQ(ServerClock().at(at(0, 6 * day_ms)).ms, 6 * day_ms);
}

TEST(ServerClock, nothing_is_certain_until_a_server_is_heard_or_is_long_silent) {
  ServerClock clock;
  EXPECT_EQ(clock.certain_at(), MonoTime::never());
  clock.start(MonoTime{});
  EXPECT_EQ(clock.certain_at(), MonoTime{} + ServerClock::patience);
  clock.on_time(at(1, 1), 0);  // an old server does not say
  EXPECT_GT(clock.certain_at(), MonoTime{});
  clock.on_time(at(1, 1), 7);
  EXPECT_EQ(clock.certain_at(), MonoTime{});
}

TEST(ServerClock, a_little_is_no_difference) {
  ServerClock clock;
  clock.on_time(at(0, 10'000), 6'000);
  EXPECT_EQ(clock.ahead_ms(), 0);
}

}  // namespace
}  // namespace chasqui::client
