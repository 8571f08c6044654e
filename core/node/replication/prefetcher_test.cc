// A row that must come from the disk delays only the commands that need it.
#include <gtest/gtest.h>
#include "core/node.h"
#include "core/testing/town.h"

namespace chasqui::prefetcher_test {

namespace {

using Seqs = std::vector<std::uint64_t>;

// One shard, on which the conversation `both` can be made cold.
struct Prefetch : ::testing::Test, testing::Town {
  Prefetch() : Town({1}) {
    world.run_for(seconds(15));
    leader = world.leader_of(of_both);
    phone = world.connect(other_than(leader), ana);
    world.on_prefetch = [this](std::size_t, const Read& read) { reads.push_back(read.read); };
  }

  void make_cold(std::size_t node) {
    world.store(node).is_cold = [this](std::string_view key) { return key == keys::header(of_both, both); };
  }
  void finish_reads(std::size_t node) {
    for (const ReadId read : std::exchange(reads, {})) world.input(node, ReadDone{read, {}});
    world.run_for(milliseconds(50));
  }
  void send(std::uint64_t number, const ConversationId& conversation) {
    world.send_frame(phone, testing::send(number, conversation));
    world.run_for(milliseconds(50));
  }
  // The leader commits this command, and then holds its entry until the gate's row has been fetched.
  void block_with_cold_gate() {
    world.store(leader).is_cold = [this](std::string_view key) {
      return key == keys::gate(of_both, ana.user, beto.user);
    };
    client::ClientFrame block;
    block.set_request_id(7);
    block.mutable_set_gate()->set_user(beto.user.value());
    block.mutable_set_gate()->set_gate(client::BLOCKED);
    world.send_frame(phone, block);
  }
  Seqs accepted(const ConversationId& conversation) {
    Seqs numbers;
    for (const client::ServerFrame& frame : world.received(phone, client::ServerFrame::kAccepted)) {
      if (frame.accepted().conversation() == conversation.str()) numbers.push_back(frame.accepted().outbox_seq());
    }
    return numbers;
  }

  std::size_t leader = 0;
  testing::Client phone;
  std::vector<ReadId> reads;
};

TEST_F(Prefetch, a_warm_conversation_passes_a_cold_one_whose_sends_keep_their_order) {
  const ConversationId warm = ConversationId::direct(ana.user, ana.user);
  make_cold(leader);
  send(1, both);
  world.store(leader).is_cold = nullptr;
  send(2, both);
  send(1, warm);
  EXPECT_EQ(accepted(warm), Seqs{1});
  EXPECT_EQ(accepted(both), Seqs{});
  EXPECT_EQ(world.node(leader).sizes().prefetch_reads, reads.size());
  EXPECT_GT(world.node(leader).sizes().prefetch_bytes, 0U);
  finish_reads(leader);
  EXPECT_EQ(accepted(both), (Seqs{1, 2}));
  EXPECT_EQ(world.node(leader).sizes().prefetch_bytes, 0U);
}

TEST_F(Prefetch, a_row_that_never_stays_cached_is_read_synchronously) {
  make_cold(leader);
  send(1, both);
  for (int round = 0; round < 3; ++round) finish_reads(leader);
  EXPECT_EQ(accepted(both), Seqs{1});
}

TEST_F(Prefetch, a_waiting_send_moves_to_the_next_leader) {
  make_cold(leader);
  send(1, both);
  world.input(leader, Drain{});
  world.run_for(seconds(1));
  EXPECT_EQ(accepted(both), Seqs{1});
}

TEST_F(Prefetch, a_leader_applies_entries_in_order_behind_one_that_waits_for_its_rows) {
  block_with_cold_gate();
  const ConversationId warm = ConversationId::direct(ana.user, ana.user);
  send(1, warm);
  EXPECT_EQ(reads.size(), 1U);
  EXPECT_TRUE(world.received(phone, client::ServerFrame::kGateSet).empty());
  EXPECT_EQ(accepted(warm), Seqs{});
  EXPECT_TRUE(world.store(leader).blocking_reads().empty());
  world.store(leader).is_cold = nullptr;
  finish_reads(leader);
  EXPECT_EQ(world.received(phone, client::ServerFrame::kGateSet).size(), 1U);
  EXPECT_EQ(accepted(warm), Seqs{1});
}

TEST_F(Prefetch, a_read_waits_for_the_entries_that_were_committed_before_it_arrived) {
  block_with_cold_gate();
  const ConversationId warm = ConversationId::direct(ana.user, ana.user);
  send(1, warm);
  client::ClientFrame history;
  history.set_request_id(8);
  history.mutable_history()->set_conversation(warm.str());
  world.send_frame(phone, history);
  world.run_for(milliseconds(100));
  EXPECT_TRUE(world.received(phone, client::ServerFrame::kHistory).empty());
  world.store(leader).is_cold = nullptr;
  finish_reads(leader);
  const auto pages = world.received(phone, client::ServerFrame::kHistory);
  ASSERT_EQ(pages.size(), 1U);
  EXPECT_EQ(pages[0].history().head(), 1U);
}

TEST_F(Prefetch, a_warm_request_about_a_device_does_not_pass_a_cold_one_of_the_same_user) {
  const DeviceId unknown(9);
  world.store(leader).is_cold = [&](std::string_view key) { return key == keys::device(of_both, ana.user, unknown); };
  for (const DeviceId device : {unknown, ana.device}) {
    client::ClientFrame frame;
    frame.set_request_id(100 + device.value());
    frame.mutable_name_device()->set_device(static_cast<std::uint32_t>(device.value()));
    frame.mutable_name_device()->set_name("desk");
    world.send_frame(phone, frame);
  }
  world.run_for(milliseconds(50));
  EXPECT_TRUE(world.received(phone, client::ServerFrame::kDeviceNamed).empty());
  world.store(leader).is_cold = nullptr;
  finish_reads(leader);
  EXPECT_EQ(world.received(phone, client::ServerFrame::kDeviceNamed).size(), 1U);
}

TEST_F(Prefetch, a_follower_acknowledges_entries_while_it_waits_to_apply_them) {
  const std::size_t follower = phone.node;
  world.kill(other_than(leader, follower));
  make_cold(follower);
  send(1, both);
  send(2, both);
  world.run_for(seconds(2));
  EXPECT_EQ(accepted(both), (Seqs{1, 2}));
  EXPECT_EQ(rows(follower, of_both, keys::Kind::Event), 0U);
  world.store(follower).is_cold = nullptr;
  finish_reads(follower);
  world.run_for(seconds(2));
  EXPECT_EQ(rows(follower, of_both, keys::Kind::Event), 2U);
}

}  // namespace

}  // namespace chasqui::prefetcher_test
