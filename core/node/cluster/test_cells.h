// Adds and closes cells in tests of whole nodes.
#pragma once

#include <gtest/gtest.h>

#include <string>

#include "core/testing/nodes.h"

namespace chasqui::testing::cells_test {

inline constexpr ShardCount first{4};
inline constexpr ShardId shard_of_cell_1(5);

inline MapAnswer add_cell(Nodes& world, const std::string& region = "") {
  peer::MapWish wish;
  wish.mutable_add_cell()->set_number(1);
  wish.mutable_add_cell()->set_shards(1);
  wish.mutable_add_cell()->set_region_name(region);
  const MapAnswer answer = world.wish(1, wish);
  world.run_for(seconds(5));
  return answer;
}

inline void set_closed(Nodes& world, std::uint32_t cell, bool is_closed) {
  peer::MapWish wish;
  is_closed ? wish.set_close_cell(cell) : wish.set_open_cell(cell);
  const MapAnswer answer = world.wish(1, wish);
  EXPECT_EQ(answer.code, 0U) << answer.message;
  world.run_for(milliseconds(200));
}

}  // namespace chasqui::testing::cells_test
