#include "core/node/cluster/node_stores.h"

#include <gtest/gtest.h>

#include "core/meta/test_map.h"
#include "core/node/peer_outbox.h"

namespace chasqui::node_stores_test {
namespace {

// Returns how long a node ignores a second version of the map, to a tenth of a second.
std::int64_t pause_ms(std::uint64_t processes) {
  meta::TestMap cluster(processes, 4);
  const meta::SharedMap first = meta::snapshot_of(cluster.map, {}, cluster.shards, nullptr);
  const Limits limits;
  const BackgroundTick tick;
  PeerOutbox peers(limits, tick);
  NodeStores stores(NodeId(1), first, nullptr, first->placement, cluster.shards, peers);
  Now now;
  for (const std::uint64_t drained : {2U, 3U}) {
    EXPECT_TRUE(cluster.drain(drained).ok());
    peer::ClusterMapTold told;
    told.set_map(cluster.map.SerializeAsString());
    for (Outputs out; now.mono.ms() < 60'000; now.mono = now.mono + milliseconds(100)) {
      stores.told(now, NodeId(2), told, out);
      if (stores.newest_version() == cluster.map.version()) break;
    }
  }
  return now.mono.ms();
}

TEST(NodeStores, a_large_cluster_batches_maps_for_at_most_two_seconds) {
  EXPECT_EQ(pause_ms(100), 0);
  EXPECT_EQ(pause_ms(250), 500);
  EXPECT_EQ(pause_ms(1'500), 2'000);
}

}  // namespace
}  // namespace chasqui::node_stores_test
