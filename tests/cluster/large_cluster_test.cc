// A cluster of real processes, too many for all to have links to all.
#include <filesystem>

#include "tests/harness/cluster_world.h"

namespace chasqui::e2e::large_cluster_test {
namespace {

class LargeCluster : public ClusterWorld {
 protected:
  void SetUp() override { make(12); }

  [[nodiscard]] Ran cluster(std::uint64_t node, std::vector<std::string> words) const {
    words.insert(words.begin(), "cluster");
    words.insert(words.end(), {"--data-dir", directory(node) + "/data"});
    return chasqui("operator", "", words);
  }
  [[nodiscard]] bool says(std::uint64_t node, const std::string& words) const {
    return eventually([&] { return cluster(node, {"status"}).out.find(words) != std::string::npos; }, 60'000);
  }
};

// Of twelve, the neighbours of 12 are 1, 2, 6, 10 and 11.
TEST_F(LargeCluster, people_talk_across_it_and_a_lost_disk_is_replaced_at_a_neighbour) {
  start_all();
  // A slow start can open a link to any one node on demand, but not to all of them.
  const auto is_connected = [&](int node) {
    return log(4).find("node " + std::to_string(node) + " is connected") != std::string::npos;
  };
  EXPECT_FALSE(std::ranges::all_of(std::vector{9, 10, 11, 12}, is_connected)) << log(4);
  EXPECT_TRUE(eventually([&] { return cluster(4, {"status"}).out.find("cannot be") == std::string::npos; }, 30'000));
  register_user("ana", url(4));
  register_user("beto", url(9));
  ASSERT_EQ(chasqui("ana", "", {"send", "beto", "before"}).exit_code, 0);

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
