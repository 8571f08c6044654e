#include "sim/rehearsal/own_cluster.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "sim/plan/plan_text.h"
#include "sim/rehearsal/pauses.h"
#include "sim/world.h"

namespace chasqui::sim::own_cluster_test {
namespace {

OwnCluster of_zones(const std::vector<std::string>& zones) {
  OwnCluster cluster;
  cluster.shards = 6;
  cluster.people = 12;
  for (const std::string& zone : zones) {
    cluster.servers.push_back({zone + std::to_string(cluster.servers.size() + 1), zone});
  }
  return cluster;
}

Pauses pauses_of(const OwnCluster& cluster, const std::string& words) {
  const std::vector<SingleFault> faults = single_faults(cluster);
  const auto fault = std::ranges::find_if(faults, [&](const SingleFault& one) { return one.words.starts_with(words); });
  EXPECT_NE(fault, faults.end()) << words;
  Pauses pauses(fault_begins);
  WorldOptions options;
  options.on_fact = [&](Time at, const Fact& fact) { pauses.see(at, fact); };
  const Report report = World(plan_with(cluster, *fault), std::move(options)).run();
  EXPECT_EQ(report.verdict.violations.size(), 0U) << report.verdict.text();
  pauses.end(report.simulated);
  EXPECT_GT(pauses.accepted(), 100U);
  EXPECT_EQ(pauses.lost(), 0U);
  return pauses;
}

TEST(OwnCluster, a_lost_zone_stops_only_those_who_have_most_of_their_servers_there) {
  EXPECT_LT(pauses_of(of_zones({"a", "b", "c"}), "zone a dies").longest(), 15 * second)
      << "some hear only by silence that their server has gone";
  const Pauses two_in_one = pauses_of(of_zones({"a", "a", "b"}), "zone a dies");
  EXPECT_GT(two_in_one.longest(), 20 * second);
  EXPECT_GT(two_in_one.until_well(), 29 * second);
}

TEST(OwnCluster, of_three_zones_even_one_with_most_of_the_servers_may_be_lost) {
  const OwnCluster cluster = of_zones({"a", "a", "a", "b", "c"});
  EXPECT_LT(pauses_of(cluster, "zone a dies").longest(), 25 * second) << "it is away for 30 s";
}

TEST(OwnCluster, without_a_fault_nobody_waits) {
  const Pauses calm = pauses_of(of_zones({"a", "b", "c"}), "nothing happens");
  EXPECT_LT(calm.longest(), second);
  EXPECT_EQ(calm.until_well(), 0);
}

TEST(OwnCluster, each_fault_is_a_plan_that_can_be_read_again) {
  const OwnCluster cluster = of_zones({"a", "a", "b", "b", "c"});
  for (const SingleFault& fault : single_faults(cluster)) {
    const std::string text = print_plan(plan_with(cluster, fault));
    const auto again = parse_plan(text);
    ASSERT_TRUE(again.ok()) << fault.words << ": " << again.status().message();
    EXPECT_EQ(print_plan(*again), text);
  }
}

TEST(OwnCluster, a_server_alone_has_no_others_to_lose) {
  const std::vector<SingleFault> faults = single_faults(of_zones({""}));
  EXPECT_TRUE(std::ranges::none_of(
      faults, [](const SingleFault& fault) { return fault.words.find("others") != std::string::npos; }));
}

}  // namespace
}  // namespace chasqui::sim::own_cluster_test
