#include "core/node/cluster/isolation.h"

#include <gtest/gtest.h>

namespace chasqui::isolation_test {
namespace {

TEST(Isolation, only_an_uninterrupted_outage_closes_sessions) {
  Isolation isolation;
  const MonoTime start;
  EXPECT_FALSE(isolation.has_lasted(start, true));
  EXPECT_FALSE(isolation.has_lasted(start + seconds(19), true));
  EXPECT_FALSE(isolation.has_lasted(start + seconds(21), false));
  EXPECT_FALSE(isolation.has_lasted(start + seconds(30), true));
  EXPECT_FALSE(isolation.has_lasted(start + seconds(49), true));
  EXPECT_TRUE(isolation.has_lasted(start + seconds(50), true));
  EXPECT_FALSE(isolation.has_lasted(start + seconds(51), true));
}

}  // namespace
}  // namespace chasqui::isolation_test
