// The disk of a node is lost: an operator puts in a new one, and says so.
#include <chrono>
#include <filesystem>
#include <string>
#include <thread>
#include <vector>

#include "tests/harness/cluster_world.h"

namespace chasqui::e2e {
namespace {

class LostDisk : public ClusterWorld {
 protected:
  void lose_disk(std::uint64_t node) {
    kill_9(node);
    std::filesystem::remove_all(directory(node) + "/data");
  }
  std::string store(std::uint64_t node) { return directory(node) + "/data/store"; }
  // Three nodes, of which these are stopped and copied in turn; then people sign up.
  void copy_and_go_on(const std::vector<std::uint64_t>& nodes) {
    make(3);
    start_all();
    for (const std::uint64_t node : nodes) {
      kill_9(node);
      std::filesystem::copy(store(node), store(node) + ".old", std::filesystem::copy_options::recursive);
      start(node);
      ASSERT_TRUE(is_ready(node)) << log(node);
    }
    for (const char* who : {"ana", "beto", "carla", "dora"}) register_user(who, urls(1));
    ASSERT_TRUE(eventually([&] { return cluster(1, {"status"}).out.find(" 0 lack a") != std::string::npos; }));
  }
  void put_copy_back(std::uint64_t node) {
    std::filesystem::remove_all(store(node));
    std::filesystem::rename(store(node) + ".old", store(node));
  }
  void expect_found_old(std::uint64_t node) {
    const auto is_found = [&] { return log(node).find("it is an old copy") != std::string::npos; };
    EXPECT_TRUE(eventually(is_found, 20'000)) << log(node);
    EXPECT_TRUE(std::filesystem::exists(store(node) + "/SUSPECT"));
  }
  void check_replacement() {
    start_all();
    register_user("ana", urls(1));
    register_user("beto", urls(3));
    for (int i = 0; i < 3; ++i) ASSERT_EQ(chasqui("ana", urls(1), {"send", "beto", "before"}).exit_code, 0);
    lose_disk(2);
    EXPECT_NE(cluster(1, {"replace", "2"}).err.find("start it with an empty data directory"), std::string::npos);
    start(2);
    const auto is_at_the_door = [&] { return cluster(3, {"status"}).out.find("has a new disk") != std::string::npos; };
    ASSERT_TRUE(eventually(is_at_the_door, 20'000)) << cluster(3, {"status"}).out << log(2);
    EXPECT_EQ(cluster(3, {"replace", "2", "--dry-run"}).exit_code, 0);
    EXPECT_FALSE(is_ready(2, 500));
    const Ran replaced = cluster(3, {"replace", "2"});
    ASSERT_EQ(replaced.exit_code, 0) << replaced.err << log(3);
    ASSERT_TRUE(is_ready(2, 40'000)) << log(2);
    EXPECT_TRUE(eventually([&] { return cluster(2, {"status"}).out.find(" 0 lack a") != std::string::npos; }, 40'000))
        << cluster(2, {"status"}).out;

    // It holds all of it: one of the two others may go.
    kill_9(1);
    const auto is_sent = [&] { return chasqui("ana", url(2), {"send", "beto", "after"}).exit_code == 0; };
    EXPECT_TRUE(eventually(is_sent, 20'000)) << log(2);
    const Ran history = chasqui("beto", url(2), {"history", "ana"});
    EXPECT_NE(history.out.find("ana: before\n"), std::string::npos) << history.out << history.err;
  }
};

TEST_F(LostDisk, a_node_comes_back_with_an_empty_one_and_all_that_it_had) {
  make(3);
  check_replacement();
}

TEST_F(LostDisk, so_does_one_of_two_in_each_process) {
  make(3, "nodes_per_process = 2\n");
  check_replacement();
}

TEST_F(LostDisk, a_node_that_is_started_on_an_old_copy_ends_and_says_what_to_do) {
  copy_and_go_on({2});
  kill_9(2);
  put_copy_back(2);
  start(2);
  expect_found_old(2);
}

// Nobody leads, so no leader knows better. The two would elect one, who may lack what nodes 1 and 2 had accepted.
TEST_F(LostDisk, an_old_copy_is_found_after_a_power_cut_of_all_and_gives_no_vote) {
  copy_and_go_on({2});
  std::this_thread::sleep_for(std::chrono::seconds(6));  // told, and kept
  for (const std::uint64_t node : {1U, 2U, 3U}) kill_9(node);
  put_copy_back(2);
  start(3);
  start(2);
  expect_found_old(2);
  EXPECT_FALSE(is_ready(3, 500));
}

TEST_F(LostDisk, all_nodes_can_be_put_back_from_copies_of_different_moments) {
  copy_and_go_on({1, 2, 3});
  std::this_thread::sleep_for(std::chrono::seconds(6));
  for (const std::uint64_t node : {1U, 2U, 3U}) {
    kill_9(node);
    put_copy_back(node);
    EXPECT_TRUE(std::filesystem::remove(directory(node) + "/data/GENERATIONS"));
  }
  start_all();
  const Ran again = chasqui("new", urls(2), {"register", "ana", "--password-file", "-"}, std::string(password) + "\n");
  EXPECT_EQ(again.exit_code, 0) << "the name is free again: " << again.err;
}

TEST_F(LostDisk, an_operator_who_errs_is_told_so_and_nothing_happens) {
  make(3);
  start_all();
  EXPECT_NE(cluster(1, {"replace", "2"}).err.find("is up with its original stores"), std::string::npos);
  EXPECT_NE(cluster(1, {"replace", "1"}).err.find("run the command on another node"), std::string::npos);
  EXPECT_NE(cluster(1, {"replace", "7"}).err.find("this cluster has no node 7"), std::string::npos);
  EXPECT_EQ(cluster(1, {"replace"}).exit_code, 2);
  EXPECT_EQ(chasqui("operator", "", {"cluster", "status", "--data-dir", folder.path()}).exit_code, 3);
  const Ran status = cluster(1, {"status", "--json"});
  EXPECT_NE(status.out.find("\"without_leader\":0"), std::string::npos) << status.out << status.err;
}

}  // namespace
}  // namespace chasqui::e2e
