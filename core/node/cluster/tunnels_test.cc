// Chat across a partial partition, in which two nodes have no link but are connected through others.
#include "core/node/cluster/tunnels.h"

#include <gtest/gtest.h>

#include <set>
#include <utility>

#include "core/testing/town.h"

namespace chasqui::tunnels_test {
namespace {

using testing::Client;
using testing::Nodes;
using Body = client::ServerFrame;
using Links = std::set<std::pair<std::size_t, std::size_t>>;

struct Racks {
  explicit Racks(std::size_t nodes, const std::vector<std::uint32_t>& levels = {})
      : world(nodes, {12}, Limits{}, levels) {
    world.run_for(seconds(20));
  }

  void cut_racks() {
    for (const auto& [a, b] : Links{{1, 3}, {1, 4}, {2, 3}, {2, 4}}) world.cut(a, b);
    world.run_for(seconds(10));
  }
  void keep_only(const Links& kept) {
    for (std::size_t a = 1; a <= world.count(); ++a) {
      for (std::size_t b = a + 1; b <= world.count(); ++b) {
        if (!kept.contains({a, b})) world.cut(a, b);
      }
    }
    world.run_for(seconds(15));
  }
  std::uint64_t tunnels(std::size_t node) { return world.node(node).watch(world.now()).tunnels; }

  // Returns whether a message is accepted and pushed, and its receipt returns.
  bool chats(std::size_t from, std::size_t to) {
    ++sent;
    const Client sender = world.connect(from, ana, Version(), sent);
    const Client recipient = world.connect(to, beto, Version(), sent);
    world.send_frame(sender, testing::send(sent, both));
    world.run_for(milliseconds(300));
    world.send_frame(recipient, testing::ack(both, sent));
    world.run_for(seconds(1));
    return world.received(sender, Body::kAccepted).size() == 1 && world.received(recipient, Body::kPush).size() == 1 &&
           !world.received(sender, Body::kReceipt).empty();
  }

  Nodes world;
  testing::Login ana = world.provision("ana", 1);
  testing::Login beto = world.provision("beto", 2);
  ConversationId both = ConversationId::direct(ana.user, beto.user);
  std::uint64_t sent = 0;
};

std::string tunnel_frame(const std::vector<std::uint64_t>& path, bool opens, const std::string& carried = "") {
  peer::PeerFrame frame;
  frame.mutable_tunnel()->mutable_path()->Add(path.begin(), path.end());
  frame.mutable_tunnel()->set_id(7);
  frame.mutable_tunnel()->set_opens(opens);
  frame.mutable_tunnel()->set_frame(carried);
  return frame.SerializeAsString();
}

TEST(Tunnels, two_racks_chat_through_the_node_that_reaches_both) {
  Racks t(5);
  t.cut_racks();
  for (std::size_t node = 1; node <= 5; ++node) {
    EXPECT_TRUE(t.world.node(node).readiness().is_ready()) << "node " << node;
    EXPECT_EQ(t.tunnels(node), node == 5 ? 0U : 2U);
    EXPECT_TRUE(t.chats(node, node % 5 + 1)) << "node " << node;
  }
}

TEST(Tunnels, a_node_with_one_link_serves_every_shard_along_a_chain) {
  Racks t(6);
  Links links{{1, 2}, {2, 3}};
  for (std::size_t a = 3; a <= 6; ++a) {
    for (std::size_t b = a + 1; b <= 6; ++b) links.emplace(a, b);
  }
  t.keep_only(links);
  EXPECT_EQ(t.tunnels(1), 4U);
  EXPECT_TRUE(t.world.node(1).readiness().is_serving());
  for (std::uint32_t id = 0; id < t.world.shards().value; ++id)
    EXPECT_EQ(t.world.node(1).standing(ShardId(id)).leader.value(), t.world.leader_of(ShardId(id))) << "shard " << id;
}

TEST(Tunnels, a_link_replaces_its_tunnel) {
  Racks t(5);
  t.cut_racks();
  t.world.mend(1, 3);
  t.world.run_for(milliseconds(10));
  EXPECT_EQ(t.tunnels(1), 1U);
  EXPECT_EQ(t.tunnels(3), 1U);
  EXPECT_TRUE(t.chats(1, 3));
}

TEST(Tunnels, another_path_replaces_one_whose_relay_has_failed) {
  Racks t(7);
  std::size_t relay = 0;
  t.world.on_output = [&](const Output& output) {
    const auto* note = std::get_if<Note>(&output);
    if (note != nullptr && note->kind == NoteKind::TunnelOpened) relay = note->b;
  };
  t.world.cut(1, 2);
  t.world.run_for(seconds(5));
  const std::size_t first = relay;
  ASSERT_NE(first, 0U);
  t.world.kill(first, false);
  t.world.run_for(seconds(10));
  EXPECT_NE(relay, first);
  EXPECT_EQ(t.tunnels(1) + t.tunnels(2), 2U);
}

TEST(Tunnels, a_link_that_keeps_breaking_is_bypassed_until_it_lasts) {
  Racks t(5);
  t.world.is_dropped = [](std::size_t from, std::size_t to, const std::string&) { return from + to == 3; };
  for (int breaks = 0; breaks < 4; ++breaks) {
    t.world.cut(1, 2);
    t.world.mend(1, 2);
    t.world.run_for(seconds(2));
  }
  EXPECT_EQ(t.tunnels(1) + t.tunnels(2), 2U);
  EXPECT_TRUE(t.chats(1, 2));
  t.world.is_dropped = nullptr;
  t.world.run_for(seconds(5));
  EXPECT_EQ(t.tunnels(1) + t.tunnels(2), 0U);
  EXPECT_TRUE(t.chats(2, 1));
}

TEST(Tunnels, raft_and_clock_frames_never_use_a_tunnel) {
  Racks t(5);
  std::size_t carried = 0;
  t.world.is_dropped = [&](std::size_t, std::size_t, const std::string& bytes) {
    peer::PeerFrame outer;
    peer::PeerFrame inner;
    EXPECT_TRUE(outer.ParseFromString(bytes) && inner.ParseFromString(outer.tunnel().frame()));
    EXPECT_FALSE(inner.has_raft() || inner.has_clock() || inner.has_tunnel());
    carried += outer.tunnel().frame().empty() ? 0U : 1U;
    return false;
  };
  t.cut_racks();
  EXPECT_TRUE(t.chats(1, 3));
  EXPECT_GT(carried, 0U);

  peer::PeerFrame frame;
  frame.mutable_raft()->add_messages();
  EXPECT_FALSE(Tunnels::may_carry(frame.SerializeAsString()));
  frame.mutable_leads();
  EXPECT_FALSE(Tunnels::may_carry(frame.SerializeAsString())) << "a knock must reach the driver";
  frame.mutable_blob_offer()->set_shard(1);
  EXPECT_TRUE(Tunnels::may_carry(frame.SerializeAsString())) << "an upload also needs the replica that a move adds";
}

TEST(Tunnels, the_drivers_file_frames_follow_the_tunnel) {
  Racks t(5);
  t.cut_racks();
  peer::PeerFrame frame;
  frame.mutable_blob_pull()->set_offset(1);
  PeerSend far{NodeId(3), frame.SerializeAsString()};
  PeerSend near{NodeId(2), frame.SerializeAsString()};
  t.world.node(1).route(far);
  t.world.node(1).route(near);
  EXPECT_EQ(near.to, NodeId(2));
  ASSERT_EQ(far.to, NodeId(5));
  std::optional<BlobFrame> arrived;
  t.world.on_output = [&](const Output& output) {
    if (const auto* blob = std::get_if<BlobFrame>(&output)) arrived = *blob;
  };
  t.world.input(5, PeerFrame{NodeId(1), far.bytes});
  t.world.run_for(milliseconds(10));
  EXPECT_EQ(arrived.value_or(BlobFrame()).from, NodeId(1));
  EXPECT_EQ(arrived.value_or(BlobFrame()).bytes, frame.SerializeAsString());
}

TEST(Tunnels, a_refusal_at_either_end_closes_the_tunnel_until_a_link_stands) {
  Racks t(3);
  t.world.cut(1, 2);
  t.world.run_for(seconds(5));
  ASSERT_EQ(t.tunnels(2), 1U);
  t.world.input(1, PeerUnreachable{.node = NodeId(2), .is_refused = true});
  t.world.run_for(seconds(20));
  EXPECT_EQ(t.tunnels(1) + t.tunnels(2), 0U);
  t.world.mend(1, 2);
  t.world.run_for(seconds(1));
  t.world.cut(1, 2);
  t.world.run_for(seconds(5));
  EXPECT_EQ(t.tunnels(1) + t.tunnels(2), 2U);
}

TEST(Tunnels, an_older_version_receives_no_tunnel_frame) {
  constexpr std::uint32_t older = levels::tunnels - 1;
  for (const std::size_t old : {1U, 3U}) {  // an end, or the relay
    Racks t(3, {old == 1 ? older : levels::newest, levels::newest, old == 3 ? older : levels::newest});
    t.world.is_dropped = [&](std::size_t, std::size_t to, const std::string& bytes) {
      peer::PeerFrame frame;
      EXPECT_FALSE(to == old && frame.ParseFromString(bytes) && (frame.has_tunnel() || frame.has_tunnel_paths()));
      return false;
    };
    t.world.cut(1, 2);
    t.world.run_for(seconds(10));
    EXPECT_EQ(t.tunnels(2), 0U);
    EXPECT_TRUE(t.chats(1, 2)) << "the node between them leads";
  }
}

TEST(Tunnels, a_frame_with_a_wrong_path_opens_and_forwards_nothing) {
  Racks t(5);
  t.world.kill(1);
  t.world.run_for(seconds(3));
  const std::vector<std::vector<std::uint64_t>> paths{
      {}, {2, 3}, {9, 2, 3}, {1, 4, 3}, {1, 2, 3, 2}, {1, 2, 3, 9}, {1, 2, 2, 3}, {3, 2, 3}, {1, 4, 5, 4, 5, 4, 2, 3}};
  std::size_t forwarded = 0;
  t.world.is_dropped = [&](std::size_t, std::size_t, const std::string& bytes) {
    peer::PeerFrame frame;
    forwarded += frame.ParseFromString(bytes) && frame.has_tunnel() ? 1U : 0U;
    return false;
  };
  for (const auto& path : paths) t.world.input(3, PeerFrame{NodeId(2), tunnel_frame(path, true)});
  t.world.run_for(milliseconds(10));
  EXPECT_EQ(t.tunnels(3) + forwarded, 0U);
  t.world.input(3, PeerFrame{NodeId(2), tunnel_frame({1, 2, 3}, true)});
  t.world.run_for(milliseconds(10));
  EXPECT_EQ(t.tunnels(3), 1U) << "this path is valid";
  t.world.run_for(seconds(6));
  EXPECT_EQ(t.tunnels(3), 0U) << "but its other end is silent";
}

TEST(Isolation, a_node_without_any_link_closes_its_sessions_after_the_grace_period) {
  Racks t(3);
  const Client ana = t.world.connect(1, t.ana);
  t.keep_only({{2, 3}});
  EXPECT_FALSE(t.world.node(1).readiness().accepts_sessions());
  EXPECT_FALSE(t.world.closed(ana));
  t.world.run_for(seconds(8));
  EXPECT_TRUE(t.world.closed(ana));
}

TEST(Isolation, links_that_keep_breaking_count_only_if_they_carry_frames) {
  for (const bool carries_frames : {false, true}) {
    Racks t(3);
    t.world.is_dropped = [&](std::size_t from, std::size_t to, const std::string&) {
      return !carries_frames && (from == 1 || to == 1);
    };
    for (int breaks = 0; breaks < 2; ++breaks) {
      for (const std::size_t other : {2U, 3U}) t.world.cut(1, other);
      t.world.run_for(seconds(2));
      for (const std::size_t other : {2U, 3U}) t.world.mend(1, other);
      t.world.run_for(seconds(2));
    }
    EXPECT_EQ(t.world.node(1).readiness().accepts_sessions(), carries_frames);
  }
}

}  // namespace
}  // namespace chasqui::tunnels_test
