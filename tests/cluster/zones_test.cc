// A cluster of real processes in three zones: it outlives the largest, and its processes agree on them for good.
#include <fstream>
#include <sstream>

#include "absl/strings/str_replace.h"
#include "tests/harness/cluster_world.h"

namespace chasqui::e2e::zones_test {
namespace {

class Zones : public ClusterWorld {
 protected:
  void SetUp() override { make(5, "nodes_per_process = 1\n", {"lima", "lima", "lima", "cusco", "piura"}); }

  void rewrite(std::uint64_t node, const std::string& from, const std::string& to) const {
    const std::string path = directory(node) + "/chasquid.toml";
    std::ostringstream text;
    text << std::ifstream(path).rdbuf();
    std::ofstream(path) << absl::StrReplaceAll(text.str(), {{from, to}});
  }
  void move_first_to_cusco(std::uint64_t node) const {
    const std::string address = absl::StrCat(":", peer_ports[0], "\", zone = ");
    rewrite(node, address + "\"lima\"", address + "\"cusco\"");
  }
  [[nodiscard]] std::string status(std::uint64_t node) const {
    return chasqui("operator", "", {"cluster", "status", "--data-dir", directory(node) + "/data"}).out;
  }
  [[nodiscard]] bool logs(std::uint64_t node, const std::string& words) const {
    return eventually([&] { return log(node).find(words) != std::string::npos; }, 30'000);
  }
};

TEST_F(Zones, people_go_on_when_the_zone_with_three_of_five_servers_is_lost) {
  start_all();
  register_user("ana", urls(1));
  register_user("beto", urls(2));
  ASSERT_EQ(chasqui("ana", "", {"send", "beto", "before"}).exit_code, 0);
  for (std::uint64_t node = 1; node <= 3; ++node) kill_9(node);
  const Ran sent = chasqui("ana", "", {"send", "beto", "after"});
  ASSERT_EQ(sent.exit_code, 0) << sent.err << log(4);
  const std::string inbox = chasqui("beto", "", {"inbox"}).out;
  EXPECT_NE(inbox.find("after", inbox.find("before")), std::string::npos) << inbox;
  EXPECT_NE(status(4).find(" in lima  cannot be reached"), std::string::npos) << status(4);
  kill_9(4);
  start(4);
  EXPECT_TRUE(is_ready(4)) << "each shard has a leader again: " << log(4);
}

TEST_F(Zones, a_process_with_other_zones_is_refused_and_none_changes_its_own) {
  move_first_to_cusco(5);
  rewrite(4, "lima", "callao");
  for (std::uint64_t node = 1; node <= 5; ++node) start(node);
  EXPECT_TRUE(logs(5, "has different zones")) << log(5);
  ASSERT_TRUE(is_ready(4)) << "a name does not count: " << log(4);
  kill_9(4);
  rewrite(4, "callao", "lima");
  move_first_to_cusco(4);
  start(4);
  ASSERT_TRUE(eventually([&] { return !servers[3]->is_running(); }, 60'000));
  EXPECT_GT(servers[3]->exit_code(), 0);
  EXPECT_TRUE(logs(4, "was created with the zones 1,2,3;4;5, but cluster.peers has the zones 1,4;2,3;5")) << log(4);
}

}  // namespace
}  // namespace chasqui::e2e::zones_test
