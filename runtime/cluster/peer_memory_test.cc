#include "runtime/cluster/peer_memory.h"

#include <gtest/gtest.h>
#include <stdlib.h>

#include <filesystem>
#include <fstream>

#include "proto/state.pb.h"

namespace chasqui {
namespace {

class Memory : public ::testing::Test {
 protected:
  void SetUp() override {
    char name[] = "/tmp/chasqui-memory-XXXXXX";
    ASSERT_NE(mkdtemp(name), nullptr);
    directory_ = name;
  }
  void TearDown() override { std::filesystem::remove_all(directory_); }
  [[nodiscard]] PeerMemory open() const {
    auto memory = PeerMemory::open(directory_);
    EXPECT_TRUE(memory.ok()) << memory.status();
    return *std::move(memory);
  }
  static PeerIdentity peer(std::uint64_t node, char store) {
    return {ProcessId(node), std::string(16, 'c'), ShardCount{64}, {{NodeId(node), std::string(16, store)}}};
  }
  std::string directory_;
};

TEST_F(Memory, a_node_that_comes_back_with_another_store_is_refused_also_after_a_restart) {
  PeerMemory memory = open();
  EXPECT_TRUE(memory.check(peer(2, 'a')).ok()) << "never met";
  ASSERT_TRUE(memory.remember(peer(2, 'a')).ok());
  const absl::Status wiped = open().check(peer(2, 'b'));
  EXPECT_EQ(
      wiped.message(),
      "node 2 reconnected with a different store (wiped or cloned): if its original store is permanently lost, run "
      "chasqui cluster replace 2");
  EXPECT_TRUE(open().check(peer(2, 'a')).ok());
  EXPECT_TRUE(open().check(peer(3, 'b')).ok()) << "another node has another store";
}

TEST_F(Memory, what_was_remembered_first_stays) {
  PeerMemory memory = open();
  ASSERT_TRUE(memory.remember(peer(2, 'a')).ok());
  ASSERT_TRUE(memory.remember(peer(2, 'b')).ok());
  EXPECT_TRUE(memory.check(peer(2, 'a')).ok());
  EXPECT_FALSE(memory.check(peer(2, 'b')).ok());
}

TEST_F(Memory, zones_are_for_good_and_so_is_having_none) {
  ASSERT_TRUE(open().decide(1, "1,2;3;4").ok());
  EXPECT_TRUE(open().decide(1, "1,2;3;4").ok());
  ASSERT_TRUE(open().remember(peer(2, 'a')).ok());
  EXPECT_EQ(open().decide(1, "1;2,3;4").message(),
            "this data directory was created with the zones 1,2;3;4, but cluster.peers has the zones 1;2,3;4. "
            "Zones cannot change: restore the original zones in cluster.peers");
  EXPECT_FALSE(open().decide(1, "").ok());
  std::filesystem::remove(directory_ + "/CLUSTER");
  ASSERT_TRUE(open().decide(1, "").ok());
  EXPECT_FALSE(open().decide(1, "1,2;3;4").ok());
}

std::string map_of(std::uint64_t version, std::uint64_t node, char store) {
  state::ClusterMap map;
  map.set_version(version);
  state::ReplacedStore& one = *map.add_stores();
  one.set_node(node);
  one.set_store(std::string(16, store));
  one.set_since(version);
  return map.SerializeAsString();
}

TEST_F(Memory, the_cluster_map_says_which_store_a_node_has_now) {
  PeerMemory memory = open();
  EXPECT_EQ(memory.map(), "");
  ASSERT_TRUE(memory.remember(peer(2, 'a')).ok());
  ASSERT_TRUE(memory.keep_map(map_of(1, 2, 'b')).ok());
  EXPECT_FALSE(memory.keep_map(map_of(1, 2, 'c')).ok()) << "each version is one map";
  for (const PeerMemory& known : {memory, open()}) {
    EXPECT_TRUE(known.check(peer(2, 'b')).ok());
    EXPECT_FALSE(known.check(peer(2, 'a')).ok());
    EXPECT_EQ(known.map(), map_of(1, 2, 'b'));
  }
}

TEST_F(Memory, a_map_that_names_another_store_for_this_node_is_of_the_one_that_was_lost) {
  ASSERT_TRUE(open().keep_map(map_of(1, 1, 'a')).ok());
  PeerMemory memory = open();
  memory.begin(NodeId(1), std::string(16, 'a'));
  EXPECT_EQ(memory.map(), map_of(1, 1, 'a'));
  memory.begin(NodeId(1), std::string(16, 'b'));
  EXPECT_EQ(memory.map(), "");
}

TEST_F(Memory, the_number_of_nodes_is_decided_once) {
  PeerMemory memory = open();
  EXPECT_EQ(memory.nodes_per_process(), 0U);
  ASSERT_TRUE(memory.decide(3, "").ok());
  ASSERT_TRUE(memory.remember(peer(2, 'a')).ok());
  PeerMemory again = open();
  EXPECT_EQ(again.nodes_per_process(), 3U);
  EXPECT_TRUE(again.decide(3, "").ok());
  EXPECT_EQ(again.decide(2, "").code(), absl::StatusCode::kFailedPrecondition);
}

TEST_F(Memory, a_damaged_file_is_no_empty_one) {
  ASSERT_TRUE(open().remember(peer(2, 'a')).ok());
  std::fstream file(directory_ + "/CLUSTER", std::ios::in | std::ios::out);
  file.seekp(60);
  file.put('0');
  file.close();
  EXPECT_EQ(PeerMemory::open(directory_).status().code(), absl::StatusCode::kDataLoss);
  std::ofstream(directory_ + "/CLUSTER") << "";
  EXPECT_EQ(PeerMemory::open(directory_).status().code(), absl::StatusCode::kDataLoss);
}

TEST_F(Memory, a_map_that_names_processes_is_kept_whole_also_beside_another_store) {
  state::ClusterMap map;
  map.set_version(3);
  map.add_processes()->set_address("10.0.0.1:7400");
  state::ReplacedStore& store = *map.add_stores();
  store.set_node(1);
  store.set_store(std::string(16, 'a'));
  store.set_since(2);
  PeerMemory memory = open();
  ASSERT_TRUE(memory.decide(1, "").ok());
  ASSERT_TRUE(memory.keep_map(map.SerializeAsString()).ok());
  PeerMemory again = open();
  again.begin(NodeId(1), std::string(16, 'b'));
  EXPECT_EQ(again.map(), map.SerializeAsString());
}

}  // namespace
}  // namespace chasqui
