// Old and new programs in one cluster: they apply alike, and the feature level rises once the last node is new.
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "core/base/keys.h"
#include "core/node.h"
#include "core/testing/club.h"
#include "core/testing/cluster.h"
#include "core/testing/nodes.h"
#include "proto/peer.pb.h"
#include "proto/state.pb.h"

namespace chasqui {
namespace {

using testing::change_frame;
using testing::Client;
using testing::create_group;
using testing::Login;
using testing::Nodes;
using testing::payload_frame;
using testing::text_frame;
using Body = client::ServerFrame;
using Levels = std::vector<std::uint32_t>;

constexpr std::uint32_t old_level = levels::first;
constexpr std::uint32_t new_level = levels::newest;
constexpr std::uint64_t hour_ms = 3'600'000;

std::uint32_t level_of(const testing::MemStore& store, ShardId shard) {
  state::Shard numbers;
  const auto row = store.get(keys::numbers(shard));
  EXPECT_TRUE(row && numbers.ParseFromString(*row)) << shard.value();
  return numbers.feature_level();
}

// A club of two on three nodes. Ana mutes beto for an hour, with a clock that is a year late.
struct MixedTown {
  explicit MixedTown(const Levels& levels) : world(3, {6}, Limits{}, levels) {}

  Nodes world;
  Login ana = world.provision("ana", 1);
  Login beto = world.provision("beto", 2);
  ConversationId club = ConversationId::group(ana.user, 1);
  std::uint64_t generation = 0;

  void mute_beto(std::uint64_t number) {
    const Client phone = world.connect(1, ana, Version(), ++generation);
    if (number == 1) world.send_frame(phone, change_frame(number++, club, create_group("Club", {beto.user})));
    client::Payload payload;
    payload.mutable_change()->mutable_mute()->set_user(beto.user.value());
    payload.mutable_change()->mutable_mute()->set_until_ms(world.now().wall.ms - 365 * 24 * std::int64_t{hour_ms});
    payload.set_lasts_ms(hour_ms);
    world.send_frame(phone, payload_frame(number, club, std::move(payload)));
    world.run_for(milliseconds(200));
    EXPECT_TRUE(world.received(phone, Body::kError).empty());
  }
  bool beto_may_write(std::uint64_t number) {
    const Client phone = world.connect(2, beto, Version(), ++generation);
    world.send_frame(phone, text_frame(number, club, "hola"));
    world.run_for(milliseconds(200));
    EXPECT_EQ(world.received(phone, Body::kError).size() + world.received(phone, Body::kAccepted).size(), 1U);
    return !world.received(phone, Body::kAccepted).empty();
  }
  // Of all shards, if they agree at each node.
  std::uint32_t level() {
    const std::uint32_t level = level_of(world.store(1), ShardId(0));
    for (std::size_t node = 1; node <= 3; ++node) {
      for (std::uint32_t i = 0; i < world.shards().value; ++i) {
        EXPECT_EQ(level_of(world.store(node), ShardId(i)), level) << "node " << node << ", shard " << i;
      }
    }
    return level;
  }
  // The rolling hash is one of the rows.
  void expect_alike() {
    // Scrubs and hash checks add entries at any time, and rows reach the store up to a second later.
    const auto differs = [this](std::size_t node) { return world.store(1).rows() != world.store(node).rows(); };
    for (int i = 0; i < 30 && (differs(2) || differs(3)); ++i) world.run_for(milliseconds(100));
    EXPECT_TRUE(world.store(1).rows() == world.store(2).rows());
    EXPECT_TRUE(world.store(1).rows() == world.store(3).rows());
    for (std::size_t node = 1; node <= 3; ++node) {
      EXPECT_EQ(world.count_notes(node, NoteKind::ReplicaDiffers), 0U) << node;
      EXPECT_EQ(world.count_notes(node, NoteKind::ReplicaStopped), 0U) << node;
    }
  }
};

TEST(FeatureLevel, old_and_new_nodes_apply_alike_until_the_last_one_is_upgraded) {
  MixedTown t({new_level, new_level, old_level});
  t.mute_beto(1);
  EXPECT_TRUE(t.beto_may_write(1)) << "at the old level the device's moment counts, which is long over";
  t.world.run_for(seconds(15));  // hashes are compared
  EXPECT_EQ(t.level(), old_level);
  t.expect_alike();

  t.world.kill(3);
  ASSERT_TRUE(t.world.restart_as(3, new_level));
  t.world.run_for(seconds(8));
  EXPECT_EQ(t.level(), new_level);
  t.mute_beto(3);
  EXPECT_FALSE(t.beto_may_write(2)) << "for an hour, whatever her clock says";
  t.world.run_for(seconds(15));
  t.expect_alike();
}

TEST(FeatureLevel, a_shard_that_missed_the_rise_catches_up_while_a_node_is_down) {
  Nodes world(3, {6}, Limits{}, {new_level, new_level, old_level});
  const ShardId late(5);
  world.mute(late, true);
  for (std::size_t node = 1; node <= 3; ++node) {
    world.kill(node);
    ASSERT_TRUE(world.restart_as(node, new_level));
  }
  world.run_for(seconds(10));
  ASSERT_EQ(level_of(world.store(1), ShardId(0)), new_level);
  ASSERT_EQ(level_of(world.store(1), late), old_level);

  for (std::size_t node = 1; node <= 3; ++node) world.kill(node);
  world.mute(late, false);
  world.restart(1);
  world.restart(2);
  world.run_for(seconds(10));
  EXPECT_EQ(level_of(world.store(1), late), new_level);
}

TEST(FeatureLevel, where_upgrades_are_confirmed_one_can_go_back_until_an_operator_says_so_at_any_node) {
  for (const std::size_t count : {1U, 3U, 10U}) {
    Nodes world(count, {static_cast<std::uint32_t>(count)}, Limits{}, {}, true);
    world.run_for(seconds(6));
    EXPECT_EQ(world.raise_level(count, true).code, 0U);
    world.run_for(seconds(6));
    world.kill(1);
    ASSERT_TRUE(world.restart_as(1, old_level)) << count;
    world.run_for(seconds(2));
    if (count > 1) {
      EXPECT_EQ(world.raise_level(count).message, "node 1 runs an older version: upgrade it first");
    }
    world.kill(1);
    if (count > 1) {
      world.run_for(seconds(1));
      EXPECT_EQ(world.raise_level(count).code, static_cast<std::uint32_t>(client::UNAVAILABLE));
    }
    ASSERT_TRUE(world.restart_as(1, new_level));
    world.run_for(seconds(2));
    EXPECT_EQ(world.raise_level(count).code, 0U);
    world.run_for(seconds(6));
    for (std::uint32_t shard = 0; shard < count; ++shard) {
      EXPECT_EQ(world.node(world.leader_of(ShardId(shard))).standing(ShardId(shard)).level, new_level) << count;
    }
    world.kill(1);
    EXPECT_FALSE(world.restart_as(1, old_level));
  }
}

// An older leader would take a message that names files without a look at them.
TEST(FeatureLevel, files_are_refused_until_the_last_node_knows_them) {
  MixedTown t({new_level, new_level, old_level});
  t.mute_beto(1);
  const std::string hash(bounds::digest_bytes, 'h');
  t.world.give_blob(1, hash);
  const auto keep = [&] { return t.world.call(1, t.ana, KeepCall{t.club, hash, 5}).code; };
  const auto send = [&](std::uint64_t number) {
    const Client phone = t.world.connect(1, t.ana, Version(), ++t.generation);
    client::Payload payload;
    client::Attachment& file = *payload.mutable_files()->add_attachments();
    file.set_hash(hash);
    file.set_size_bytes(5);
    t.world.send_frame(phone, payload_frame(number, t.club, std::move(payload)));
    t.world.run_for(milliseconds(200));
    const std::vector<Body> refused = t.world.received(phone, Body::kError);
    return refused.empty() ? client::OK : refused.back().error().code();
  };
  EXPECT_EQ(keep(), static_cast<std::uint32_t>(client::FAILED_PRECONDITION));
  EXPECT_EQ(send(3), client::FAILED_PRECONDITION);
  t.world.kill(3);
  ASSERT_TRUE(t.world.restart_as(3, new_level));
  t.world.run_for(seconds(8));
  EXPECT_EQ(keep(), static_cast<std::uint32_t>(client::OK));
  EXPECT_EQ(send(4), client::OK);
}

TEST(FeatureLevel, one_can_go_back_while_a_node_is_old_and_not_after) {
  MixedTown t({new_level, old_level, old_level});
  t.world.kill(2);
  ASSERT_TRUE(t.world.restart_as(2, new_level));
  t.world.run_for(seconds(8));
  for (const std::size_t node : {1U, 2U}) {
    t.world.kill(node);
    ASSERT_TRUE(t.world.restart_as(node, old_level)) << node;
    t.world.run_for(seconds(8));
  }
  t.mute_beto(1);
  EXPECT_TRUE(t.beto_may_write(1));
  for (const std::size_t node : {1U, 2U, 3U}) {
    EXPECT_EQ(t.level(), old_level);
    t.world.kill(node);
    ASSERT_TRUE(t.world.restart_as(node, new_level)) << node;
    t.world.run_for(seconds(8));
  }
  EXPECT_EQ(t.level(), new_level);
  t.world.kill(2);
  EXPECT_FALSE(t.world.restart_as(2, old_level)) << "it would apply otherwise";
  ASSERT_TRUE(t.world.restart_as(2, new_level));
  t.world.run_for(seconds(15));
  EXPECT_TRUE(t.beto_may_write(2));
  t.world.run_for(seconds(5));
  t.expect_alike();
}

TEST(FeatureLevel, the_level_waits_for_a_node_that_is_away) {
  MixedTown t({new_level, new_level, old_level});
  t.world.kill(3);
  t.world.run_for(seconds(10));
  EXPECT_EQ(level_of(t.world.store(1), ShardId(0)), old_level);
  ASSERT_TRUE(t.world.restart_as(3, old_level));
  t.world.run_for(seconds(2));
  EXPECT_TRUE(t.world.run_until_ready());
}

// Its store refuses it, so it has another's, or an old copy.
TEST(FeatureLevel, an_old_program_that_comes_all_the_same_is_not_heard) {
  MixedTown t({new_level, new_level, new_level});
  t.world.run_for(seconds(8));
  ASSERT_EQ(t.level(), new_level);
  peer::PeerFrame clock;
  clock.mutable_clock()->set_wall_ms(t.world.now().wall.ms);
  t.world.kill(3);
  t.world.run_for(seconds(1));
  t.world.input(1, PeerReachable{NodeId(3), old_level});
  const std::size_t before = t.world.count_notes(1, NoteKind::PeerFrameDropped);
  t.world.input(1, PeerFrame{NodeId(3), clock.SerializeAsString()});
  EXPECT_EQ(t.world.count_notes(1, NoteKind::PeerFrameDropped), before + 1);
  ASSERT_TRUE(t.world.restart_as(3, new_level));
  t.world.run_for(seconds(2));
  EXPECT_EQ(t.world.count_notes(1, NoteKind::PeerFrameDropped), before + 1) << "the upgraded one is";
}

TEST(FeatureLevel, a_node_that_stands_alone_is_upgraded_as_it_begins_to_lead) {
  testing::Cluster world;
  world.run_for(limit_ms(1'000 + Limits{}.overlay_write_ms));
  for (std::uint32_t i = 0; i < 4; ++i) EXPECT_EQ(level_of(world.store(), ShardId(i)), new_level);
}

TEST(FeatureLevel, a_state_of_a_newer_program_is_not_served) {
  testing::Cluster world;
  world.run_for(limit_ms(1'000 + Limits{}.overlay_write_ms));
  NodeConfig config;
  config.shards = {4};
  config.level = old_level;
  Node older(config, world.store(), world.log_image(), Seed{});
  Outputs outputs;
  older.step(world.now(), Tick{}, outputs);
  std::size_t stopped = 0;
  for (const Output& output : outputs) {
    const auto* note = std::get_if<Note>(&output);
    if (note != nullptr && note->kind == NoteKind::ReplicaStopped) ++stopped;
  }
  EXPECT_EQ(stopped, 4U);
  EXPECT_FALSE(older.ready());
}

}  // namespace
}  // namespace chasqui
