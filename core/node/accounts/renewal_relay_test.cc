#include <gtest/gtest.h>

#include "core/gateway/registry.h"
#include "core/testing/town.h"

namespace chasqui::testing::renewal_relay_test {
namespace {

constexpr std::size_t threads = 4;
constexpr std::size_t node_count = 3 * threads;

// Three processes of four nodes. Every node has sessions of most shards.
class RenewalRelay : public ::testing::Test {
 protected:
  void SetUp() override {
    world.run_for(seconds(8));  // until the feature level has risen
    for (std::size_t i = 0; i < 4 * node_count; ++i) {
      logins.push_back(world.provision("user" + std::to_string(i)));
      clients.push_back(world.connect(1 + i % node_count, logins.back()));
    }
    run(6);
    world.is_dropped = [this](std::size_t from, std::size_t to, const std::string& bytes) {
      peer::PeerFrame frame;
      EXPECT_TRUE(frame.ParseFromString(bytes));
      if ((from - 1) / threads != (to - 1) / threads) ++between_processes[frame.body_case()];
      return frame.body_case() == dropped;
    };
  }

  void run(int duration_s) {
    client::ClientFrame ping;
    ping.mutable_ping();
    for (int i = 0; i < duration_s; ++i) {
      for (const Client& client : clients) world.send_frame(client, ping);
      world.run_for(seconds(1));
    }
  }

  std::vector<NodeId> registered_nodes(std::size_t user) {
    const UserId id = logins[user].user;
    return world.node(world.leader_of(shard_of(id, world.shards()))).nodes_of(id);
  }

  Nodes world{node_count, {node_count}, Limits{}, {}, false, threads};
  std::vector<Login> logins;
  std::vector<Client> clients;
  std::map<peer::PeerFrame::BodyCase, int> between_processes;
  peer::PeerFrame::BodyCase dropped = peer::PeerFrame::BODY_NOT_SET;
};

TEST_F(RenewalRelay, one_frame_for_each_pair_of_processes_keeps_all_sessions_registered) {
  run(20);
  EXPECT_EQ(between_processes[peer::PeerFrame::kRelayedRenewals], 4 * 3 * 2);
  EXPECT_EQ(between_processes[peer::PeerFrame::kRenewal], 0);
  EXPECT_EQ(between_processes[peer::PeerFrame::kRegistration], 0);
  for (std::size_t i = 0; i < clients.size(); ++i)
    EXPECT_EQ(registered_nodes(i), std::vector{NodeId(clients[i].node)}) << i;
}

TEST_F(RenewalRelay, a_lost_update_is_noticed_and_repaired) {
  std::size_t user = 0;
  const auto leader_of = [&](std::size_t i) { return world.leader_of(shard_of(logins[i].user, world.shards())); };
  while ((leader_of(user) - 1) / threads == (clients[user].node - 1) / threads) ++user;
  const std::size_t sender = user + 1;
  const ConversationId both = ConversationId::direct(logins[user].user, logins[sender].user);
  const std::size_t before = world.received(clients[user], client::ServerFrame::kHead).size();
  dropped = peer::PeerFrame::kTells;
  world.send_frame(clients[sender], send(1, both));
  run(2);
  dropped = peer::PeerFrame::BODY_NOT_SET;
  ASSERT_EQ(world.received(clients[user], client::ServerFrame::kHead).size(), before);
  run(8);
  EXPECT_GT(between_processes[peer::PeerFrame::kRenewalWanted], 0);
  EXPECT_GT(world.received(clients[user], client::ServerFrame::kHead).size(), before);
}

TEST_F(RenewalRelay, sessions_return_after_the_relays_have_failed_for_longer_than_the_lease) {
  dropped = peer::PeerFrame::kRelayedRenewals;
  run(25);
  std::size_t expired = 0;
  for (std::size_t i = 0; i < clients.size(); ++i) expired += registered_nodes(i).empty() ? 1U : 0U;
  EXPECT_GT(expired, 0U);
  dropped = peer::PeerFrame::BODY_NOT_SET;
  run(6);
  for (std::size_t i = 0; i < clients.size(); ++i) EXPECT_FALSE(registered_nodes(i).empty()) << i;
}

}  // namespace
}  // namespace chasqui::testing::renewal_relay_test
