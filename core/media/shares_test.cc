#include "core/media/shares.h"

#include <gtest/gtest.h>

#include <set>

#include "core/base/keys.h"
#include "core/testing/mem_store.h"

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

struct Slices : ::testing::Test {
  void fill(std::uint64_t count) {
    for (std::uint64_t i = 0; i < count; ++i) rows[key(static_cast<char>(i % 4), i)];
    store.set_rows(rows);
  }
  static std::string key(char first_byte, std::uint64_t number) {
    return keys::blob(ShardId(), std::string(32, first_byte), ConversationId::direct(UserId(1), UserId(number + 2)));
  }
  std::optional<std::uint64_t> count(Slice slice) {
    std::uint64_t visited = 0;
    return scan_slice(ShardId(), slice, read, [&](const Reference&) { ++visited; }) ? std::optional(visited)
                                                                                    : std::nullopt;
  }

  testing::MemStore::Rows rows;
  testing::MemStore store;
  int reads_left = 1'000;
  ReadRows read = [this](const RangeRead& range) {
    return reads_left-- > 0 ? std::optional(store.read(range)) : std::nullopt;
  };
  const std::vector<std::uint8_t> share{1, 7};
};

TEST_F(Slices, only_a_large_shard_is_divided) {
  fill(undivided_rows_max);
  EXPECT_EQ(slices_of(ShardId(), share, read), std::vector<Slice>{std::nullopt});
  fill(undivided_rows_max + 1);
  EXPECT_EQ(slices_of(ShardId(), share, read), (std::vector<Slice>{1, 7}));
  EXPECT_EQ(slices_of(ShardId(), std::nullopt, read), std::vector<Slice>{std::nullopt});
}

TEST_F(Slices, a_slice_has_all_pages_of_its_first_byte) {
  fill(10'000);
  EXPECT_EQ(count(1), 2'500U);
  EXPECT_EQ(count(7), 0U);
  EXPECT_EQ(count(std::nullopt), 10'000U);
}

TEST_F(Slices, a_read_error_or_a_malformed_row_fails_the_scan) {
  rows[key(2, 20'000)] = "\xff";
  fill(10'000);
  EXPECT_EQ(count(2), std::nullopt);
  reads_left = 1;
  EXPECT_EQ(count(1), std::nullopt);
}

}  // namespace
}  // namespace chasqui::media::shares_test
