// The protocol of a recovery, on the disks of real nodes, and under many more faults than a simulator run can afford.
#include <gtest/gtest.h>

#include "core/meta/wishes.h"
#include "core/testing/recovering_nodes.h"
#include "core/testing/town.h"

namespace chasqui::testing::survivor_test {
namespace {

// Ana writes to eight people on six nodes. Two replicas of the first chat's shard are then lost.
struct SixNodes {
  SixNodes() {
    for (int person = 0; person < 8; ++person)
      chats.push_back(ConversationId::direct(ana.user, world.provision(absl::StrCat("person", person)).user));
    const std::vector<NodeId> holders = world.placement(1).replicas_of(shard_of(chats[0], world.shards()));
    for (std::size_t node = 1; node <= 6; ++node) {
      if (NodeId(node) != holders[1] && NodeId(node) != holders[2]) survivors.push_back(node);
    }
    phone = world.connect(holders[0].value(), ana);
  }

  void write_to_all(std::uint64_t count) {
    for (const std::uint64_t end = sent + count; sent < end; ++sent) {
      for (const ConversationId& chat : chats) world.send_frame(phone, send(sent + 1, chat));
      world.run_for(seconds(2));  // within the rate limit
    }
  }

  [[nodiscard]] restoring::DamagedCluster& damage() {
    std::vector<Member> members;
    for (std::uint64_t node = 1; node <= 6; ++node) members.push_back({NodeId(node), node, 0});
    cluster.survivors.clear();
    for (const std::size_t node : survivors) {
      restoring::ProcessDisk& disks = cluster.survivors[ProcessId(node)];
      disks.map = restore::with_processes({}, members, {});
      restoring::NodeDisk& disk = disks.nodes[NodeId(node)];
      world.node(node).write_rows();
      disk.rows = world.store(node).rows();
      const meta::Placement placement = world.placement(node);
      for (const ShardId shard : placement.shards_at(NodeId(node))) disk.logs[shard] = world.log_of(node, shard);
    }
    return cluster;
  }

  void expect_all_messages(const MemStore::Rows& rows) const {
    for (const ConversationId& chat : chats) {
      for (std::uint64_t seq = 1; seq <= sent; ++seq)
        ASSERT_TRUE(rows.contains(keys::event(shard_of(chat, world.shards()), chat, Seq(seq)))) << "message " << seq;
    }
  }

  Nodes world{6, {12}};
  Login ana = world.provision("ana");
  restoring::DamagedCluster cluster{world.shards()};
  std::vector<ConversationId> chats;
  std::vector<std::size_t> survivors;
  Client phone;
  std::uint64_t sent = 0;
};

TEST(Survivors, without_faults_each_command_is_run_once) {
  SixNodes six;
  six.write_to_all(2);
  const restoring::DamagedCluster& cluster = six.damage();
  restoring::RecoveringNodes nodes(cluster, 1, 0, false);
  ASSERT_EQ(nodes.run(), "");
  ASSERT_TRUE(nodes.result()) << nodes.refusal();
  EXPECT_EQ(nodes.starts(), 4U);
  EXPECT_EQ(nodes.result()->losses().lost_processes_size(), 2);
  EXPECT_GT(nodes.result()->losses().single_copies(), 0U);
  EXPECT_EQ(nodes.result()->losses().shards_size(), nodes.result()->losses().single_copies());
  six.expect_all_messages(nodes.recovered());
}

TEST(Survivors, finish_when_interrupted_and_catch_a_lagging_replica_up) {
  constexpr std::uint64_t seeds = 100;
  SixNodes six;
  six.write_to_all(1);
  const std::size_t laggard = six.survivors[six.survivors[0] == six.phone.node ? 1 : 0];
  six.world.stop(laggard, true);
  six.world.run_for(seconds(10));
  six.write_to_all(3);
  const restoring::DamagedCluster& cluster = six.damage();
  std::uint64_t reruns = 0;
  std::uint64_t without_a_survivor = 0;
  for (std::uint64_t seed = 0; seed < seeds; ++seed) {
    restoring::RecoveringNodes nodes(cluster, seed, 8, seed % 2 == 1);
    ASSERT_EQ(nodes.run(), "") << "seed " << seed;
    ASSERT_TRUE(nodes.result() || seed % 2 == 1) << "seed " << seed << ": " << nodes.refusal();
    reruns += nodes.starts() - 4;
    if (nodes.result() && nodes.result()->losses().survivors_size() == 3) ++without_a_survivor;
  }
  EXPECT_GT(reruns, seeds);
  EXPECT_GT(without_a_survivor, 0U);
}

TEST(Survivors, exchange_no_more_for_ten_times_the_messages) {
  SixNodes six;
  const auto exchanged_bytes = [&six] {
    const restoring::DamagedCluster& cluster = six.damage();
    restoring::RecoveringNodes nodes(cluster, 1, 0, false);
    EXPECT_EQ(nodes.run(), "");
    six.expect_all_messages(nodes.recovered());
    return nodes.exchanged_bytes();
  };
  six.write_to_all(5);
  const std::uint64_t young = exchanged_bytes();
  six.write_to_all(45);
  EXPECT_LT(exchanged_bytes(), young + young / 4);
}

// The replicas of one shard have other rolling hashes. With `damages_source`, the source also lacks a row.
absl::StatusOr<restore::exchange::Losses> recover_differing_replicas(bool damages_source) {
  SixNodes six;
  six.write_to_all(1);
  restoring::DamagedCluster& cluster = six.damage();
  const auto survives = [&cluster](NodeId node) { return cluster.survivors.contains(ProcessId(node.value())); };
  for (const ConversationId& chat : six.chats) {
    const ShardId shard = shard_of(chat, six.world.shards());
    std::vector<NodeId> holders = six.world.placement(1).replicas_of(shard);
    std::erase_if(holders, std::not_fn(survives));
    if (holders.size() < 2) continue;
    MemStore::Rows& rows = cluster.survivors.at(ProcessId(holders[0].value())).nodes.at(holders[0]).rows;
    state::Shard numbers = restoring::SurvivorMachine::numbers_in(rows, shard).value();
    numbers.set_rolling_hash(~numbers.rolling_hash());
    rows[keys::numbers(shard)] = numbers.SerializeAsString();
    if (damages_source) rows.erase(keys::event(shard, chat, Seq(1)));
    cluster.rotten_shards.insert(shard);
    break;
  }
  restoring::RecoveringNodes nodes(cluster, 1, 0, false);
  EXPECT_EQ(nodes.run(), "");
  if (!nodes.result()) return nodes.refusal();
  return nodes.result()->losses();
}

TEST(Survivors, drop_a_differing_replica_only_for_an_intact_one) {
  EXPECT_GT(recover_differing_replicas(false).value().differing_size(), 0);
  EXPECT_NE(recover_differing_replicas(true).status().message().find("is damaged"), std::string::npos);
}

TEST(Survivors, refuse_if_every_shard_has_its_majority) {
  SixNodes six;
  six.write_to_all(1);
  six.survivors = {1, 2, 3, 4, 5};
  const restoring::DamagedCluster& cluster = six.damage();
  restoring::RecoveringNodes nodes(cluster, 1, 0, false);
  ASSERT_EQ(nodes.run(), "");
  EXPECT_FALSE(nodes.result());
  EXPECT_NE(nodes.refusal().message().find("every shard has a majority"), std::string::npos);
}

}  // namespace
}  // namespace chasqui::testing::survivor_test
