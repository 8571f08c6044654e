#include "core/media/shares.h"

#include <gtest/gtest.h>

#include <set>

namespace chasqui::media::shares_test {
namespace {

constexpr std::int64_t hour_ms = 3'600'000;

TEST(ShareTurns, every_hash_has_one_turn_in_32_hours_although_the_process_restarts_hourly) {
  std::multiset<std::uint8_t> bytes;
  for (std::int64_t hour = 1'000; hour < 1'032; ++hour) {
    for (const std::uint8_t byte : ShareTurns().take({hour * hour_ms + 7}, seconds(3'600))) bytes.insert(byte);
  }
  EXPECT_EQ(bytes.size(), 256U);
  EXPECT_EQ(std::set(bytes.begin(), bytes.end()).size(), 256U);
}

TEST(ShareTurns, a_late_job_makes_up_for_missed_turns_and_an_early_one_repeats_none) {
  ShareTurns turns;
  EXPECT_EQ(turns.take({hour_ms}, seconds(3'600)).front(), 8U);
  EXPECT_TRUE(turns.take({hour_ms + 5}, seconds(3'600)).empty());
  const std::vector<std::uint8_t> late = turns.take({4 * hour_ms}, seconds(3'600));
  EXPECT_EQ(late.front(), 16U);
  EXPECT_EQ(late.back(), 39U);
  EXPECT_EQ(turns.take({900 * hour_ms}, seconds(3'600)).size(), 256U);
  EXPECT_EQ(turns.take({2 * hour_ms}, seconds(3'600)).size(), 8U) << "the clock was set back";
}

}  // namespace
}  // namespace chasqui::media::shares_test
