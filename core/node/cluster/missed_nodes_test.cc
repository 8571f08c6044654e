// How often a node of a large cluster retries the distant nodes that it failed to reach.
#include <gtest/gtest.h>

#include <algorithm>
#include <cstddef>
#include <vector>

#include "core/testing/nodes.h"

namespace chasqui::missed_nodes_test {
namespace {

class MissedNodes : public ::testing::Test {
 protected:
  static constexpr std::size_t node_count = 24;
  static constexpr std::size_t missed_count = 8;  // A majority stays reachable.

  MissedNodes() { world_.run_for(seconds(8)); }

  // Lets the node miss some distant nodes, and returns how many of them it contacts within two seconds.
  std::size_t retried_by(std::size_t node) {
    std::vector<std::size_t> missed;
    for (std::size_t other = 1; other <= node_count && missed.size() < missed_count; ++other) {
      if (other != node && !world_.are_neighbours(node, other)) missed.push_back(other);
    }
    EXPECT_EQ(missed.size(), missed_count);
    for (const std::size_t other : missed) world_.input(node, PeerUnreachable{NodeId(other), false});
    world_.frames_sent.clear();
    world_.run_for(seconds(2));
    const auto is_retried = [&](std::size_t other) { return world_.frames_sent.contains({node, other}); };
    return static_cast<std::size_t>(std::ranges::count_if(missed, is_retried));
  }

  [[nodiscard]] std::size_t map_leader() const { return world_.leader_of(ShardId(0)); }

 private:
  testing::Nodes world_{node_count, {1}};  // The distant nodes lead no shard, so only a retry contacts them.
};

// It gives no replica to a missed node, and moves the replicas of one that stays missed.
TEST_F(MissedNodes, the_leader_of_the_cluster_map_retries_them_together) {
  EXPECT_EQ(retried_by(map_leader()), missed_count);
}

TEST_F(MissedNodes, another_node_retries_one_per_second) {
  EXPECT_EQ(retried_by(map_leader() % node_count + 1), 2U);
}

}  // namespace
}  // namespace chasqui::missed_nodes_test
