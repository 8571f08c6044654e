// Receipts and presence converge after a fault, for sessions that never repeat a request.
#include "core/node/messaging/refresher.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <string>

#include "core/testing/club.h"
#include "core/testing/town.h"

namespace chasqui::refresher_test {
namespace {

using Body = client::ServerFrame;
using Frame = peer::PeerFrame;
using testing::Client;

// Ana's session, her shard and the conversation's shard are on three different nodes, so a receipt crosses two links.
// The parameter says whether the conversation is a group.
class Repairs : public ::testing::TestWithParam<bool> {
 protected:
  void SetUp() override {
    world.run_for(seconds(10));
    home = leader(ana.user);
    for (std::uint64_t i = 1; source == 0 || source == home || leader(beto.user) != source; ++i) {
      beto = world.provision("beto" + std::to_string(i));
      chat = GetParam() ? ConversationId::group(ana.user, i) : ConversationId::direct(ana.user, beto.user);
      source = leader(chat);
    }
    edge = 6 - home - source;
    sender = world.connect(edge, ana);
    reader = world.connect(edge, beto);
    if (GetParam()) {
      send(sender, testing::change_frame(1, chat, testing::create_group("Club", {beto.user})));
    } else {
      send(sender, testing::text_frame(1, chat, "hola"));
    }
    send(reader, testing::text_frame(1, chat, "hola"));
    send(sender, testing::text_frame(2, chat, "adios"));
    world.run_for(seconds(30));
    ASSERT_EQ(world.received(sender, Body::kAccepted).back().accepted().seq(), 3U);
  }

  std::size_t leader(const auto& id) { return world.leader_of(shard_of(id, world.shards())); }
  void send(const Client& client, const client::ClientFrame& frame) {
    world.send_frame(client, frame);
    world.run_for(milliseconds(300));
  }
  void read() { send(reader, testing::ack(chat, 3)); }
  void watch() {
    client::ClientFrame frame;
    frame.set_request_id(7);
    frame.mutable_set_privacy()->set_presence(client::EVERYONE);
    send(reader, frame);
    frame.mutable_watch()->add_users(beto.user.value());
    send(sender, frame);
    ASSERT_TRUE(sees_online());
  }
  bool sees_online() { return world.received(sender, Body::kPresences).back().presences().presences(0).is_online(); }

  void drop_if(const std::function<bool(const Frame&)>& is_lost) {
    world.is_dropped = [is_lost](std::size_t, std::size_t, const std::string& bytes) {
      Frame frame;
      return frame.ParseFromString(bytes) && is_lost(frame);
    };
  }
  void heal() {
    world.is_dropped = nullptr;
    world.run_for(seconds(10));
  }

  // Beto's delivered and read watermarks, as they were pushed to `client`.
  using Marks = std::pair<std::uint64_t, std::uint64_t>;
  Marks seen_by(const Client& client) {
    Marks seen;
    const auto merge = [&](const auto& marks) {
      if (marks.user() == beto.user.value()) seen = std::max(seen, Marks(marks.delivered_seq(), marks.read_seq()));
    };
    for (const Body& frame : world.received(client)) {
      merge(frame.receipt());
      std::ranges::for_each(frame.group_receipts().members(), merge);
    }
    return seen;
  }
  void expect_repair(const Client& client) {
    ASSERT_LT(seen_by(client).first, 3U) << "the fault must lose the receipt";
    heal();
    EXPECT_EQ(seen_by(client), Marks(3, 3));
  }

  testing::Nodes world{3};
  testing::Login ana = world.provision("ana");
  testing::Login beto;
  ConversationId chat;
  std::size_t home = 0;
  std::size_t source = 0;
  std::size_t edge = 0;
  Client sender;
  Client reader;
};

INSTANTIATE_TEST_SUITE_P(DirectAndGroup, Repairs, ::testing::Bool());

TEST_P(Repairs, a_receipt_survives_a_full_queue_between_the_leaders) {
  drop_if(&Frame::has_receipts);
  read();
  world.run_for(seconds(60));
  expect_repair(sender);
}

TEST_P(Repairs, a_receipt_survives_a_full_queue_to_the_gateway) {
  drop_if(&Frame::has_tells);
  read();
  world.run_for(seconds(2));
  expect_repair(sender);
}

TEST_P(Repairs, a_receipt_survives_a_broken_link_between_the_leaders) {
  world.cut(home, source);
  read();
  world.run_for(seconds(1));
  world.mend(home, source);
  expect_repair(sender);
}

TEST_P(Repairs, a_receipt_survives_the_crash_of_the_node_that_has_lost_it) {
  drop_if(&Frame::has_receipts);
  read();
  world.run_for(seconds(2));
  world.kill(source);
  expect_repair(sender);
}

TEST_P(Repairs, a_receipt_survives_a_frozen_leader_of_the_sender) {
  world.stop(home, true);
  read();
  expect_repair(sender);
}

TEST_P(Repairs, the_gateway_repeats_an_ack_after_a_long_outage) {
  const ShardId shard = shard_of(chat, world.shards());
  world.mute(shard, true);
  read();
  world.run_for(seconds(120));
  world.mute(shard, false);
  expect_repair(sender);
  EXPECT_EQ(world.received(reader, Body::kAcked).size(), 1U);
}

TEST_P(Repairs, a_lost_refresh_is_repeated) {
  drop_if(&Frame::has_receipts);
  read();
  world.run_for(seconds(2));
  drop_if(&Frame::has_answers);
  world.run_for(seconds(20));
  expect_repair(sender);
}

TEST_P(Repairs, a_message_from_an_earlier_session_gets_its_receipt) {
  const Client later = world.connect(edge, ana, Version(), 2);
  client::ClientFrame frame;
  frame.set_request_id(7);
  frame.mutable_marks()->add_conversations(chat.str());
  frame.mutable_marks()->add_own_seqs(3);
  send(later, frame);
  drop_if(&Frame::has_receipts);
  read();
  world.run_for(seconds(2));
  expect_repair(later);
}

TEST_P(Repairs, a_repair_respects_the_read_receipt_setting) {
  client::ClientFrame frame;
  frame.set_request_id(7);
  frame.mutable_set_privacy()->set_read_receipts(false);
  send(sender, frame);
  drop_if(&Frame::has_receipts);
  read();
  world.run_for(seconds(2));
  heal();
  EXPECT_EQ(seen_by(sender), Marks(3, 0));
}

TEST_P(Repairs, a_session_is_not_sent_the_same_watermarks_after_each_fault) {
  client::ClientFrame delivered = testing::ack(chat, 3);
  delivered.mutable_ack()->clear_read_seq();
  send(reader, delivered);
  const auto frames_after_fault = [this] {
    world.cut(edge, source);
    world.mend(edge, source);
    heal();
    return world.received(sender).size();
  };
  const std::size_t frames = frames_after_fault();
  EXPECT_EQ(frames_after_fault(), frames);
}

TEST_P(Repairs, without_a_fault_a_receipt_costs_only_a_confirmation) {
  int asks = 0;
  int confirmations = 0;
  int notices = 0;
  drop_if([&](const Frame& frame) {
    for (const peer::Ask& ask : frame.asks().asks()) asks += ask.has_frame() ? 1 : 0;
    confirmations += frame.receipts().confirmed_size();
    notices += frame.receipts().losses_size();
    return false;
  });
  world.run_for(seconds(60));
  read();
  world.run_for(seconds(60));
  EXPECT_EQ(seen_by(sender), Marks(3, 3));
  EXPECT_EQ(asks, 1) << "the Ack";
  EXPECT_EQ(confirmations, 1);
  EXPECT_EQ(notices, 0);
}

TEST_P(Repairs, a_receipt_reaches_a_message_behind_hundreds_of_others) {
  for (std::uint64_t outbox_seq = 2; outbox_seq < 302; ++outbox_seq)
    send(reader, testing::text_frame(outbox_seq, chat, "mas"));
  send(reader, testing::ack(chat, 303));
  world.run_for(seconds(10));
  EXPECT_EQ(seen_by(sender), Marks(303, 303));

  int notices = 0;
  drop_if([&](const Frame& frame) {
    notices += frame.receipts().losses_size();
    return false;
  });
  send(reader, testing::text_frame(302, chat, "fin"));
  client::ClientFrame delivered = testing::ack(chat, 304);
  delivered.mutable_ack()->clear_read_seq();
  send(sender, delivered);
  world.run_for(seconds(10));
  const int after_catching_up = std::exchange(notices, 0);
  EXPECT_LE(after_catching_up, 2);
  send(reader, testing::text_frame(303, chat, "otra"));
  delivered.mutable_ack()->set_delivered_seq(305);
  send(sender, delivered);
  world.run_for(seconds(10));
  EXPECT_EQ(notices, 0) << "a member who never reads must not cause a refresh with each delivery";
}

TEST_P(Repairs, a_leader_gets_only_a_few_refreshes_at_a_time) {
  constexpr std::size_t watchers = 20;
  for (std::size_t i = 0; i < watchers; ++i) {
    client::ClientFrame frame;
    frame.set_request_id(7);
    frame.mutable_watch()->add_users(beto.user.value());
    send(world.connect(edge, world.provision("watcher" + std::to_string(i))), frame);
  }
  world.run_for(seconds(5));
  std::set<std::uint64_t> sessions;
  bool is_answered = false;
  drop_if([&](const Frame& frame) {
    for (const peer::Ask& ask : frame.asks().asks()) {
      if (ask.has_frame() && ShardId(ask.shard()) == shard_of(beto.user, world.shards()))
        sessions.insert(ask.session());
    }
    return frame.has_answers() && !is_answered;
  });
  world.cut(edge, source);
  world.mend(edge, source);
  world.run_for(seconds(3));
  EXPECT_EQ(sessions.size(), Refresher::shard_in_flight_max);
  is_answered = true;
  world.run_for(seconds(10));
  EXPECT_GE(sessions.size(), watchers);
}

TEST_P(Repairs, presence_survives_a_full_queue) {
  watch();
  drop_if(&Frame::has_ephemerals);
  world.input(edge, SessionClosed{reader.session});
  world.run_for(seconds(2));
  ASSERT_TRUE(sees_online());
  heal();
  EXPECT_FALSE(sees_online());
}

TEST_P(Repairs, a_watch_moves_to_the_next_leader) {
  watch();
  world.kill(source);
  heal();
  EXPECT_TRUE(sees_online());
  world.input(edge, SessionClosed{reader.session});
  world.run_for(seconds(2));
  EXPECT_FALSE(sees_online());
}

}  // namespace
}  // namespace chasqui::refresher_test
