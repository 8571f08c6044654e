#include "runtime/base/dependency_health.h"

#include <gtest/gtest.h>

namespace chasqui::dependency_health_test {
namespace {

MonoTime at(std::int64_t time_s) {
  return MonoTime{} + seconds(time_s);
}

TEST(DependencyHealth, a_burst_of_failures_is_not_reported_until_it_lasts) {
  DependencyHealth health;
  EXPECT_TRUE(health.record(Dependency::Log, absl::InternalError("first"), at(0)));
  for (int i = 0; i < 100; ++i) EXPECT_FALSE(health.record(Dependency::Log, absl::InternalError("burst"), at(9)));
  EXPECT_TRUE(health.failing(at(60)).empty());
  EXPECT_TRUE(health.is_suspect(Dependency::Log));
  EXPECT_FALSE(health.is_suspect(Dependency::Attachments));

  health.record(Dependency::Log, absl::InternalError("lasting"), at(60));
  health.record(Dependency::Log, absl::InternalError("later"), at(61));
  ASSERT_EQ(health.failing(at(61)).size(), 1U);
  EXPECT_EQ(health.failing(at(61))[0].reason, "lasting") << "a new reason would be logged as a new warning";
}

TEST(DependencyHealth, a_success_ends_the_failure_of_its_own_part_only) {
  DependencyHealth health;
  for (const std::int64_t time_s : {0, 5, 10}) {
    for (const std::uint64_t part : {0U, 1U})
      health.record(Dependency::SignOn, absl::InternalError(""), at(time_s), part);
  }
  health.record(Dependency::SignOn, absl::OkStatus(), at(11));
  EXPECT_EQ(health.failing(at(11)).size(), 1U);
  EXPECT_TRUE(health.failing(at(910)).empty());
  EXPECT_FALSE(health.is_suspect(Dependency::SignOn));
}

TEST(DependencyHealth, occasional_reconnections_never_add_up) {
  DependencyHealth health;
  for (std::int64_t time_s = 0; time_s < 3'600; time_s += 60) {
    health.record(Dependency::Link, absl::InternalError(""), at(time_s), 2);
    EXPECT_TRUE(health.failing(at(time_s)).empty());
  }
}

}  // namespace
}  // namespace chasqui::dependency_health_test
