// The protocol of the parallel restore, under many more faults than a simulator run can afford.
#include <gtest/gtest.h>

#include <numeric>

#include "core/testing/restoring_nodes.h"
#include "core/testing/town.h"

namespace chasqui::testing::participant_test {
namespace {

class ParallelRestore : public ::testing::Test {
 protected:
  void SetUp() override {
    Nodes world(1);
    const Client phone = world.connect(1, ana = world.provision("ana"));
    for (const char* handle : {"beto", "carla", "dora", "eva"}) {
      chats.push_back(ConversationId::direct(ana.user, world.provision(handle).user));
      world.send_frame(phone, send(1, chats.back()));
      world.run_for(seconds(1));
    }
    world.node(1).write_rows();
    MemStore::Rows rows;
    for (const ShardId shard : backup.cells.shards()) copy_shard(world.store(1), shard, rows);
    backup.captured.set_rows(std::move(rows));
  }

  // A restore removes each index entry for which no update arrives.
  void expect_indexed_chats(const MemStore::Rows& rows) const {
    for (const ConversationId& chat : chats) {
      for (const UserId user : {chat.lower(), chat.higher()})
        EXPECT_TRUE(rows.contains(keys::index(shard_of(user, backup.cells.first_count()), user, chat)));
    }
  }

  restoring::Backup backup{wire::Cells(ShardCount{6})};
  Login ana;
  std::vector<ConversationId> chats;
};

TEST_F(ParallelRestore, without_faults_each_command_is_run_once) {
  for (std::size_t count = 1; count <= 12; ++count) {
    restoring::RestoringNodes nodes(backup, count, count, 0);
    ASSERT_EQ(nodes.run(), "") << count << " nodes";
    EXPECT_EQ(nodes.starts(), count);
    expect_indexed_chats(nodes.restored());
  }
}

TEST_F(ParallelRestore, interrupted_nodes_finish_with_identical_replicas) {
  constexpr std::uint64_t seeds = 300;
  std::uint64_t reruns = 0;
  std::vector<std::uint64_t> all(seeds);
  std::iota(all.begin(), all.end(), 0);
  all.push_back(2'052);  // a regression seed
  for (const std::uint64_t seed : all) {
    const std::size_t count = 2 + seed % 3;
    restoring::RestoringNodes nodes(backup, count, seed, 12);
    ASSERT_EQ(nodes.run(), "") << "seed " << seed;
    expect_indexed_chats(nodes.restored());
    reruns += nodes.starts() - count;
  }
  EXPECT_GT(reruns, seeds);
}

}  // namespace
}  // namespace chasqui::testing::participant_test
