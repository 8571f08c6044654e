#include "core/node/replication/archive_gate.h"

#include <gtest/gtest.h>

#include "core/testing/short_logs_town.h"

namespace chasqui::archive_gate_test {
namespace {

using Town = testing::ShortLogsTown;

// Node 3 returns behind the logs, while the other nodes have archived nothing.
void return_behind_the_archive(Town& town) {
  const testing::Client phone = town.world.connect(1, town.ana);
  town.chat(phone, 3);
  town.leave_behind(phone);
  for (const std::size_t node : {1U, 2U}) town.world.input(node, ArchiveProgress{});
  town.world.restart(3);
  town.world.run_for(seconds(3));
}

TEST(ArchiveGate, a_snapshot_is_served_once_the_archive_has_reached_it_or_fails) {
  for (const bool fails : {false, true}) {
    Town town;
    std::size_t requests = 0;
    town.world.on_output = [&](const Output& output) { requests += std::holds_alternative<ArchiveWanted>(output); };
    return_behind_the_archive(town);
    EXPECT_EQ(town.taken(), 0U);
    EXPECT_GT(requests, 0U);
    const std::vector<RaftIndex> archived(town.world.shards().value, RaftIndex(fails ? 0 : 1'000'000));
    for (const std::size_t node : {1U, 2U}) town.world.input(node, ArchiveProgress{archived, !fails});
    town.world.run_for(seconds(3));
    EXPECT_EQ(town.rows(3), town.rows(1));
  }
}

TEST(ArchiveGate, an_archive_that_hangs_delays_a_replica_only_briefly) {
  Town town;
  return_behind_the_archive(town);
  town.world.run_for(ArchiveGate::wait_max);
  EXPECT_GT(town.taken(), 0U);
}

TEST(ArchiveGate, a_leader_acknowledges_nothing_while_its_data_is_in_doubt) {
  const std::vector<RaftIndex> ahead(2, RaftIndex(1'000'000));
  for (const ArchiveProgress& doubt :
       {ArchiveProgress{{}, true, DataState::Checking}, ArchiveProgress{{}, false, DataState::Held},
        ArchiveProgress{ahead, true, DataState::Trusted, true}}) {
    Town town;
    const testing::Client phone = town.world.connect(1, town.ana);
    for (const std::size_t node : {1U, 2U, 3U}) town.world.input(node, doubt);
    town.chat(phone, 1);
    town.world.run_for(milliseconds(500));
    EXPECT_EQ(town.accepted(phone), 0U);
    for (const std::size_t node : {1U, 2U, 3U}) town.world.input(node, ArchiveProgress{ahead});
    town.world.run_for(milliseconds(200));
    EXPECT_EQ(town.accepted(phone), 1U);
  }
}

TEST(ArchiveGate, only_a_leader_with_a_majority_is_confirmed_even_if_its_shard_was_idle) {
  testing::Nodes world(3, {1});
  world.run_for(seconds(5));
  const std::size_t leader = world.leader_of(ShardId(0));
  const auto confirm = [&] {
    world.input(leader, ConfirmLeadership{});
    world.run_for(milliseconds(150));
    return world.node(leader).replica_positions(world.now()).at(0);
  };
  const ReplicaPosition idle = world.node(leader).replica_positions(world.now()).at(0);
  const WallTime requested = world.now().wall;
  const ReplicaPosition confirmed = confirm();
  ASSERT_TRUE(confirmed.confirmation);
  EXPECT_EQ(confirmed.confirmation->index, idle.applied);
  EXPECT_EQ(confirmed.confirmation->time, requested);
  world.run_for(seconds(1));
  world.mute(ShardId(0), true);
  EXPECT_FALSE(confirm().confirmation);
}

}  // namespace
}  // namespace chasqui::archive_gate_test
