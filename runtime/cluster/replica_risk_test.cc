#include "runtime/cluster/replica_risk.h"

#include <gtest/gtest.h>

#include "core/meta/test_map.h"
#include "core/wire/map_delta.h"

namespace chasqui::replica_risk_test {
namespace {

StatusWarnings warnings_of(const meta::TestMap& cluster) {
  StatusWarnings warnings;
  add_replica_warnings(cluster.placement(), warnings);
  return warnings;
}

TEST(ReplicaRisk, names_a_shard_until_its_copies_are_complete) {
  meta::TestMap cluster(4, 8);
  for (const std::uint32_t shard : {3U, 5U}) {
    state::ShardPlace place;
    place.set_shard(shard);
    place.add_replicas()->set_node(2);
    if (shard == 5) place.add_replicas()->set_node(4);
    wire::put(std::move(place), cluster.map);
  }
  (void)cluster.begin_moves();
  const StatusWarnings warnings = warnings_of(cluster);
  ASSERT_EQ(warnings.size(), 2U);
  EXPECT_EQ(warnings[0].subject, "one_replica");
  EXPECT_NE(warnings[0].message.find(": shard 3. They need node 2 until"), std::string::npos) << warnings[0].message;
  EXPECT_EQ(warnings[1].nodes, (std::vector<std::uint64_t>{2, 4}));
  ASSERT_GE(cluster.run(), 0);
  EXPECT_TRUE(warnings_of(cluster).empty());
}

TEST(ReplicaRisk, is_silent_about_a_standalone_server_and_ordinary_moves) {
  EXPECT_TRUE(warnings_of(meta::TestMap(1, 8)).empty());
  meta::TestMap cluster(3, 8);
  ASSERT_TRUE(cluster.join().ok());
  ASSERT_FALSE(cluster.begin_moves().next.empty());
  EXPECT_TRUE(warnings_of(cluster).empty());
}

}  // namespace
}  // namespace chasqui::replica_risk_test
