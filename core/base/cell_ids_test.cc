#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include <map>

#include "core/base/ids.h"

namespace chasqui::cell_ids_test {
namespace {

constexpr ShardCount first{64};

UserId any_user_in(CellId cell, std::uint32_t shards) {
  return user_in_cell(cell, shards, *rc::gen::resize(rc::kNominalSize, rc::gen::arbitrary<std::uint64_t>()));
}

RC_GTEST_PROP(CellIds, a_user_and_their_groups_are_in_the_shards_of_their_cell, (std::uint64_t drawn)) {
  const CellId cell(*rc::gen::inRange<std::uint64_t>(1, last_cell_of(first).value() + 1));
  const std::uint32_t shards = 1U << *rc::gen::inRange(0U, 7U);
  const UserId user = any_user_in(cell, shards);
  const ConversationId group = ConversationId::group(user, drawn);
  RC_ASSERT(is_valid(user) && group.is_group_of(user));
  RC_ASSERT_FALSE(group.is_group_of(UserId(user.value() ^ 1 << 20)));
  for (const ShardId shard : {shard_of(user, first), shard_of(group, first)}) {
    RC_ASSERT(cell_of(shard, first) == cell);
    RC_ASSERT(shard.value() - first_shard_of(cell, first).value() < shards);
  }
}

RC_GTEST_PROP(CellIds, a_direct_conversation_is_in_the_newer_cell, (std::uint32_t old_user)) {
  const UserId middle = any_user_in(CellId(1), 64);
  const UserId newest = any_user_in(CellId(2), 1);
  const UserId old(std::uint64_t{old_user} + 1);
  RC_ASSERT(cell_of(shard_of(ConversationId::direct(middle, old), first), first) == CellId(1));
  RC_ASSERT(cell_of(shard_of(ConversationId::direct(newest, middle), first), first) == CellId(2));
}

RC_GTEST_PROP(CellIds, the_group_of_a_released_client_is_in_cell_0, (std::uint64_t drawn)) {
  const UserId user = any_user_in(CellId(3), 8);
  const ConversationId group = ConversationId::group_in_first_cell(user, drawn);
  RC_ASSERT(group.is_group_of(user));
  RC_ASSERT(shard_of(group, first) == first_cell_shard_of(group, first));
}

// Released servers accepted any value in these bits, and ignored them when they chose the shard.
TEST(CellIds, a_stored_group_with_other_cell_bits_stays_in_its_shard) {
  for (std::uint64_t drawn = 0; drawn < 1'000; ++drawn) {
    const ConversationId plain = ConversationId::group(UserId(7), drawn * 0x9e3779b97f4a7c15);
    std::string bytes = plain.str();
    bytes[1] = static_cast<char>(bytes[1] | 0x20);
    const ConversationId odd = ConversationId::parse(bytes).value();
    EXPECT_EQ(shard_of(odd, first), shard_of(plain, first));
  }
}

TEST(CellIds, users_are_spread_evenly_over_a_cell) {
  std::map<ShardId, int> counts;
  for (std::uint64_t number = 0; number < 64'000; ++number)
    ++counts[shard_of(user_in_cell(CellId(5), 64, number << 16), first)];
  ASSERT_EQ(counts.size(), 64U);
  for (const auto& [shard, count] : counts) EXPECT_NEAR(count, 1'000, 150) << shard.value();
}

TEST(CellIds, the_last_cell_fits_into_the_shard_numbers) {
  for (const std::uint32_t shards : {1U, 64U, 512U, 65'471U}) {
    const CellId last = last_cell_of({shards});
    EXPECT_LE(first_shard_of(last, {shards}).value() + cell_shards_max, shard_ids_max);
    EXPECT_TRUE(last);
  }
  EXPECT_FALSE(last_cell_of({65'472}));
  EXPECT_FALSE(last_cell_of({65'536}));
}

}  // namespace
}  // namespace chasqui::cell_ids_test
