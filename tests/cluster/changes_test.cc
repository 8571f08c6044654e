// An operator lets a server grow into a cluster, and a cluster grow and shrink: docs/operating/operations.md.
#include <gmock/gmock.h>

#include <boost/json.hpp>
#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "tests/harness/cluster_world.h"

namespace chasqui::e2e::changes_test {
namespace {

using ::testing::HasSubstr;

class Changes : public ClusterWorld {
 protected:
  // With no word of a cluster in its configuration: its number among these machines.
  std::uint64_t add_machine() {
    client_ports.push_back(free_port());
    peer_ports.push_back(free_port());
    servers.emplace_back();
    const std::uint64_t machine = servers.size();
    std::filesystem::create_directory(directory(machine));
    std::ofstream(directory(machine) + "/chasquid.toml")
        << "listen = \"127.0.0.1:" << client_ports.back() << "\"\n[log]\nformat = \"text\"\n"
        << (machine == 1 ? "[node]\nshards = 8\n" : "");
    return machine;
  }
  [[nodiscard]] std::string address(std::uint64_t node) const {
    return absl::StrCat("127.0.0.1:", peer_ports[node - 1]);
  }
  [[nodiscard]] std::string word_of(std::uint64_t node) const {
    const Ran invited = cluster(node, {"invite", "--json", "--address", address(node)});
    EXPECT_EQ(invited.exit_code, 0) << invited.err << log(node);
    return invited.exit_code == 0 ? std::string(boost::json::parse(invited.out).at("token").as_string()) : "";
  }
  [[nodiscard]] Ran join(std::uint64_t machine, std::uint64_t at, const std::string& word) const {
    return cluster(machine, {"join", address(at), word, "--address", address(machine)});
  }
  void grow(std::uint64_t at) {
    const std::uint64_t machine = add_machine();
    const Ran joined = join(machine, at, word_of(at));
    ASSERT_THAT(joined.out, HasSubstr(absl::StrCat("this is node ", machine))) << joined.err << log(at);
    start(machine);
    ASSERT_TRUE(is_ready(machine)) << log(machine) << log(at);
  }
  [[nodiscard]] bool says(std::uint64_t node, const std::string& words) const {
    return eventually(
        [&] {
          const std::string status = cluster(node, {"status"}).out;
          return status.find(words) != std::string::npos && status.find("on their way") == std::string::npos;
        },
        60'000);
  }
  void check_chat_at(std::uint64_t node) const {
    const auto is_sent = [&] { return chasqui("ana", url(node), {"send", "beto", "after"}).exit_code == 0; };
    EXPECT_TRUE(eventually(is_sent, 20'000)) << log(node);
    EXPECT_THAT(chasqui("beto", url(node), {"history", "ana"}).out, HasSubstr("ana: before\n"));
  }
  void begin_to_chat() const {
    register_user("ana", url(1));
    register_user("beto", url(1));
    ASSERT_EQ(chasqui("ana", url(1), {"send", "beto", "before"}).exit_code, 0);
  }
};

TEST_F(Changes, a_single_server_becomes_three_and_then_leaves_them) {
  start(add_machine());
  ASSERT_TRUE(is_ready(1));
  begin_to_chat();
  const std::string file = folder.path() + "/notes.txt";
  std::ofstream(file) << "sent when there was one";
  ASSERT_EQ(chasqui("ana", url(1), {"send", "beto", "--file", file}).exit_code, 0);
  EXPECT_THAT(cluster(1, {"invite"}).err, HasSubstr("--address"));
  EXPECT_THAT(cluster(1, {"invite", "--address", url(1).substr(7)}).err, HasSubstr("cannot listen for peers"));
  EXPECT_EQ(cluster(1, {"invite", "--address", absl::StrCat("127.0.0.1:", free_port())}).exit_code, 0) << "a mistake";
  grow(1);
  grow(2);
  ASSERT_TRUE(says(3, "of the 8 that this node holds 0 lack")) << cluster(3, {"status"}).out << log(1);
  EXPECT_THAT(cluster(2, {"drain", "1"}).err, HasSubstr("which need three"));

  kill_9(1);
  check_chat_at(3);
  start(1);
  ASSERT_TRUE(is_ready(1)) << log(1);
  grow(1);
  EXPECT_THAT(cluster(2, {"remove", "1"}).err, HasSubstr("first run chasqui cluster drain 1"));
  EXPECT_THAT(cluster(2, {"drain", "1", "--dry-run"}).out, HasSubstr("nothing is lost"));
  EXPECT_THAT(cluster(2, {"status"}).out, ::testing::Not(HasSubstr("drain")));
  ASSERT_EQ(cluster(2, {"drain", "1"}).exit_code, 0);
  ASSERT_TRUE(says(2, "drained: it can be removed")) << cluster(2, {"status"}).out;
  ASSERT_EQ(cluster(2, {"remove", "1"}).exit_code, 0);
  EXPECT_TRUE(eventually([&] { return log(1).find("was removed from this cluster") != std::string::npos; })) << log(1);
  kill_9(1);
  kill_9(2);
  check_chat_at(4);
  std::filesystem::remove(file);
  const Ran saved = chasqui("beto", url(4), {"save", "ana", "2", "--out", folder.path()});
  std::string text;
  std::getline(std::ifstream(file), text);
  EXPECT_EQ(text, "sent when there was one") << saved.err;
}

TEST_F(Changes, a_cluster_with_an_authority_takes_in_who_has_the_word_and_nobody_else) {
  const std::string certs = folder.path() + "/certs";
  ASSERT_EQ(chasqui("operator", "", {"cluster", "init-certs", "--cluster", "test", "--node", "1,2,3,4", "--out", certs})
                .exit_code,
            0);
  const auto certificate_of = [&](std::uint64_t node) {
    return absl::StrCat("certificate = \"", certs, "/node-", node, ".pem\"\nkey = \"", certs, "/node-", node,
                        ".key\"\nca = \"", certs, "/ca.pem\"\n");
  };
  make(3, "nodes_per_process = 2\n");
  for (const std::uint64_t node : {1U, 2U, 3U}) {
    std::ofstream(directory(node) + "/chasquid.toml", std::ios::app) << certificate_of(node);
  }
  start_all();
  begin_to_chat();
  const std::string word = word_of(2);
  const std::uint64_t machine = add_machine();
  EXPECT_THAT(join(machine, 1, word).err, HasSubstr("did not issue this join token"));
  EXPECT_THAT(join(machine, 2, std::string(32, '0') + word.substr(32)).err, HasSubstr("was already used or is older"));
  EXPECT_EQ(join(machine, 2, word.substr(0, 40)).exit_code, 2);
  EXPECT_THAT(join(1, 2, word).err, HasSubstr("a server has already stored data in"));
  ASSERT_EQ(join(machine, 2, " " + absl::AsciiStrToUpper(word) + "\r\n").exit_code, 0);
  EXPECT_THAT(join(machine, 2, word).err, HasSubstr("already belongs to node 4"));
  const std::uint64_t other = add_machine();
  EXPECT_THAT(join(other, 2, word).err, HasSubstr("was already used"));

  // The authority has certified a node 4, which is not the one that has joined.
  std::ofstream(directory(other) + "/chasquid.toml", std::ios::app)
      << "[node]\nid = 4\nshards = 16\n[cluster]\nid = \"test\"\nnodes_per_process = 2\npeers = [{node = 1, address = "
         "\""
      << address(1) << "\"}, {node = 2, address = \"" << address(2) << "\"}, {node = 4, address = \"" << address(other)
      << "\"}]\n"
      << certificate_of(4);
  start(other);
  EXPECT_TRUE(eventually([&] { return log(2).find("does not have that node's key") != std::string::npos; })) << log(2);
  kill_9(other);

  start(machine);
  ASSERT_TRUE(is_ready(machine)) << log(machine);
  ASSERT_TRUE(says(machine, "of the 12 that this node holds 0 lack")) << cluster(machine, {"status"}).out;
  kill_9(1);
  check_chat_at(machine);
}

TEST_F(Changes, the_shards_of_a_node_that_stays_away_are_copied_and_an_operator_moves_one_back) {
  make(4, "nodes_per_process = 1\n[limits]\ngone_after_ms = 3000\n");
  start_all();
  begin_to_chat();
  ASSERT_TRUE(eventually([&] { return cluster(1, {"drain", "4", "--undo"}).exit_code == 0; }));  // the level has risen
  kill_9(4);
  ASSERT_TRUE(says(1, "cannot be reached; holds 0")) << cluster(1, {"status"}).out;
  kill_9(3);
  check_chat_at(1);
  start(3);
  start(4);
  ASSERT_TRUE(says(4, "of the 12 that this node holds 0 lack")) << cluster(4, {"status"}).out;

  const auto first_place = [&] {
    return boost::json::parse(cluster(1, {"status", "--json"}).out).at("places").at(0).as_array();
  };
  std::int64_t lacking = 0;
  Ran moved;
  const auto moves = [&] {  // refused while the shard is on its way by itself
    const boost::json::array before = first_place();
    lacking = 1 + 2 + 3 + 4;
    for (const boost::json::value& node : before) lacking -= node.as_int64();
    moved = cluster(1, {"move", "0", absl::StrCat(before[0].as_int64()), absl::StrCat(lacking)});
    return moved.exit_code == 0;
  };
  ASSERT_TRUE(eventually(moves)) << moved.err;
  EXPECT_THAT(first_place(), ::testing::Contains(boost::json::value(lacking)));
  EXPECT_EQ(cluster(1, {"move", "0", "1"}).exit_code, 2);
  EXPECT_THAT(cluster(1, {"drain", "9"}).err, HasSubstr("this cluster has no node 9"));
}

TEST_F(Changes, what_is_new_in_a_version_waits_for_an_operator_who_wants_to_confirm_it) {
  // Older versions can open a standalone server only if it has one store.
  std::ofstream(directory(add_machine()) + "/chasquid.toml", std::ios::app)
      << "confirm_upgrades = true\n[cluster]\nnodes_per_process = 1\n";
  start_all();
  EXPECT_THAT(cluster(1, {"upgrade", "--dry-run"}).out, HasSubstr("no node could roll back"));
  EXPECT_THAT(cluster(1, {"status"}).out, HasSubstr("waits for: chasqui cluster upgrade"));
  EXPECT_THAT(log(1), ::testing::Not(HasSubstr("older versions of chasquid cannot open")));
  EXPECT_EQ(cluster(1, {"upgrade", "2"}).exit_code, 2);
  EXPECT_EQ(cluster(1, {"upgrade"}).exit_code, 0);
  EXPECT_TRUE(eventually([&] { return cluster(1, {"status"}).out.find("waits for") == std::string::npos; }));
  EXPECT_THAT(log(1), HasSubstr("older versions of chasquid cannot open"));
}

}  // namespace
}  // namespace chasqui::e2e::changes_test
