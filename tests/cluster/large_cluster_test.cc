// A cluster of real processes, too many for all to have links to all.
#include <boost/json.hpp>
#include <filesystem>
#include <set>

#include "tests/harness/cluster_world.h"

namespace chasqui::e2e::large_cluster_test {
namespace {

class LargeCluster : public ClusterWorld {
 protected:
  void SetUp() override { make(12); }

  // Returns the nodes whose round trips this node measures with heartbeats.
  [[nodiscard]] std::set<std::string> heartbeat_peers(std::uint64_t node) const {
    boost::system::error_code error;
    const boost::json::value all = boost::json::parse(stats(node), error);
    std::set<std::string> peers;
    if (const auto* round_trips = all.find_pointer("/peer_rtt_us", error)) {
      for (const auto& peer : round_trips->as_object()) peers.emplace(peer.key());
    }
    return peers;
  }
  [[nodiscard]] bool says(std::uint64_t node, const std::string& words) const {
    return eventually([&] { return cluster(node, {"status"}).out.find(words) != std::string::npos; }, 60'000);
  }
};

// Of twelve, the neighbours of 12 are 1, 2, 6, 10 and 11.
TEST_F(LargeCluster, people_talk_across_it_and_a_lost_disk_is_replaced_at_a_neighbour) {
  start_all();
  for (std::uint64_t node = 1; node <= servers.size(); ++node) {  // A node listens before it is ready.
    ASSERT_TRUE(eventually([&] { return stats(node).find("\"ready\":true") != std::string::npos; }, 60'000))
        << log(node);
  }
  register_user("ana", url(4));
  register_user("beto", url(9));
  ASSERT_EQ(chasqui("ana", "", {"send", "beto", "before"}).exit_code, 0);
  // Links prove nothing here: during a slow start, a node opens one to every other node on demand.
  const std::set<std::string> neighbours{"2", "3", "5", "6", "7", "8"};
  EXPECT_TRUE(eventually([&] { return heartbeat_peers(4) == neighbours; }, 60'000)) << stats(4);

  kill_9(12);
  EXPECT_TRUE(says(4, "cannot be reached"));
  const Ran sent = chasqui("ana", "", {"send", "beto", "after"});
  ASSERT_EQ(sent.exit_code, 0) << sent.err << log(4);
  const std::string inbox = chasqui("beto", "", {"inbox"}).out;
  EXPECT_NE(inbox.find("after", inbox.find("before")), std::string::npos) << inbox;

  std::filesystem::remove_all(directory(12) + "/data");
  start(12);
  ASSERT_TRUE(says(11, "has a new disk"));
  const Ran far = cluster(4, {"replace", "12"});
  EXPECT_NE(far.err.find("run the command on one of the nodes 1, 2, 6, 10, 11"), std::string::npos) << far.err;
  const Ran near = cluster(11, {"replace", "12"});
  ASSERT_EQ(near.exit_code, 0) << near.err;
  ASSERT_TRUE(is_ready(12, 60'000)) << log(12);
  EXPECT_TRUE(says(12, " 0 lack a full set of replicas")) << log(12);
}

}  // namespace
}  // namespace chasqui::e2e::large_cluster_test
