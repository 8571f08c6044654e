#include "sim/spec/scenario.h"

#include <gtest/gtest.h>

#include "sim/spec/operations.h"

namespace chasqui::sim::spec {
namespace {

// A rule that only ever predicts refusals would check little. If this fails, add valid values to value_table.h.
TEST(Scenario, every_route_and_request_succeeds_in_some_seed) {
  std::set<std::string> missing;
  for (const Operation& operation : all_operations()) missing.insert(operation.name);
  for (std::uint64_t seed = 1; seed <= 50 && !missing.empty(); ++seed) {
    const Outcome outcome = run({.seed = seed, .requests = 1'000});
    ASSERT_EQ(outcome.failure, "") << "seed " << seed;
    for (const std::string& name : outcome.succeeded) missing.erase(name);
  }
  EXPECT_EQ(missing, std::set<std::string>());
}

TEST(Scenario, archivers_follow_the_specification_and_their_seed) {
  for (std::uint64_t seed = 1; seed <= 4; ++seed) {
    const Outcome outcome = archive::run({.seed = seed, .requests = 200});
    EXPECT_EQ(outcome.failure, "") << "seed " << seed;
    EXPECT_GE(outcome.requests, 200U);
    EXPECT_EQ(archive::run({.seed = seed, .requests = 200}).hash, outcome.hash);
  }
}

TEST(Scenario, is_a_function_of_its_seed) {
  const auto hash_of_seed = [](std::uint64_t seed) {
    const Outcome outcome = run({.seed = seed, .requests = 100, .is_cluster = true});
    EXPECT_EQ(outcome.failure, "");
    return outcome.hash;
  };
  const std::uint64_t first = hash_of_seed(1);
  EXPECT_NE(hash_of_seed(2), first);
  EXPECT_EQ(hash_of_seed(1), first);
}

}  // namespace
}  // namespace chasqui::sim::spec
