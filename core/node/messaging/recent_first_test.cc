// A client core that takes recent events first, against real nodes: restarts, older programs and a server that went
// back.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/digest.h"
#include "core/testing/client_driver.h"

namespace chasqui::testing::recent_first_test {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

class RecentFirst : public ::testing::Test {
 protected:
  RecentFirst() {
    phone.recent_events = 8;
    phone.extends_history = false;
    writer.start(nodes, true);
  }

  void run_for(Duration duration) {
    for (const MonoTime end = nodes.now().mono + duration; nodes.now().mono < end;) {
      nodes.run_for(milliseconds(10));
      while (writer.step(nodes) || (is_running && phone.step(nodes))) {
      }
    }
  }
  void write(int count, const std::string& text = "message") {
    for (int i = 0; i < count; ++i) EXPECT_TRUE(writer.client().send(nodes.now(), chat, text, writer.outputs()).ok());
    writer.drain(nodes);
    run_for(seconds(2));
  }
  void start(bool is_online = true) {
    is_running = true;
    phone.start(nodes, is_online);
  }
  void observe(const client::Outputs& out) {
    for (const client::Happening& happening : out.happenings) {
      if (const auto* one = std::get_if<client::Received>(&happening)) order.push_back(one->event.seq());
    }
    for (const client::Backfilled& page : out.backfills) backfilled += page.events.size();
    journal.insert(journal.end(), out.persist.begin(), out.persist.end());
    rewinds.insert(rewinds.end(), out.rewinds.begin(), out.rewinds.end());
  }
  void observe_receipts(const client::Outputs& out) {
    for (const client::Happening& happening : out.happenings) {
      const auto* marks = std::get_if<client::MarksMoved>(&happening);
      if (marks == nullptr || marks->user != ana.user) continue;
      delivered = marks->delivered.value();
      stored_at_receipt = order.size() + backfilled;
    }
  }
  void accept() {
    phone.client().set_gate(nodes.now(), beto.user, client::OPEN, phone.outputs());
    phone.drain(nodes);
    run_for(seconds(1));
  }

  Nodes nodes{1, {2}, Limits::bench()};
  Login ana = nodes.provision("ana");
  Login beto = nodes.provision("beto");
  ConversationId chat = ConversationId::direct(ana.user, beto.user);
  Random random{blake2b_256("recent")};
  bool is_running = false;
  std::vector<std::uint64_t> order;
  std::uint64_t backfilled = 0;
  std::uint64_t delivered = 0;
  std::uint64_t stored_at_receipt = 0;
  std::vector<std::string> journal;
  std::vector<client::Rewind> rewinds;
  ClientDriver phone{{ana.user, ana.device, ana.secret, "ana"}, {}, random, [this](const auto& out) { observe(out); }};
  ClientDriver writer{
      {beto.user, beto.device, beto.secret, "beto"}, {}, random, [this](const auto& out) { observe_receipts(out); }};
};

TEST_F(RecentFirst, a_live_message_passes_the_backlog_and_the_receipt_waits_for_it) {
  start();
  accept();
  start(false);
  write(900);
  start();
  run_for(milliseconds(100));
  ASSERT_TRUE(writer.client().send(nodes.now(), chat, "live", writer.outputs()).ok());
  writer.drain(nodes);
  run_for(milliseconds(100));
  EXPECT_THAT(order, ElementsAre(893, 894, 895, 896, 897, 898, 899, 900, 901));
  EXPECT_EQ(delivered, 0U);
  for (int restart = 0; restart < 3; ++restart) {
    start();
    run_for(milliseconds(100));
  }
  run_for(seconds(5));
  EXPECT_EQ(delivered, 901U);
  EXPECT_EQ(stored_at_receipt, 901U);
}

TEST_F(RecentFirst, history_that_another_device_has_acknowledged_comes_only_on_request) {
  write(900);
  client::ClientFrame ack;
  ack.mutable_ack()->set_conversation(chat.str());
  ack.mutable_ack()->set_delivered_seq(900);
  const Client earlier = nodes.connect(1, ana);
  run_for(seconds(1));
  nodes.send_frame(earlier, ack);
  run_for(seconds(2));
  start();
  run_for(seconds(5));
  EXPECT_LT(backfilled, 892U);
  phone.extends_history = true;
  start();
  run_for(seconds(5));
  EXPECT_EQ(backfilled, 892U);
}

TEST_F(RecentFirst, a_skipped_deletion_erases_the_message_from_the_journal) {
  start();
  write(1, "a secret");
  start(false);
  write(20);
  client::About deletion;
  deletion.set_kind(client::About::DELETION);
  deletion.set_seq(1);
  ASSERT_TRUE(writer.client().send_about(nodes.now(), chat, deletion, "", writer.outputs()).ok());
  write(20);
  start();
  run_for(seconds(2));
  const auto reopened = client::Client::open(phone.credentials(), {}, {}, journal).value();
  EXPECT_EQ(reopened->not_shown().front().event.erased_by(), 22U);
  const auto has_secret = [](const std::string& record) { return record.find("a secret") != std::string::npos; };
  EXPECT_FALSE(std::ranges::any_of(reopened->compacted(), has_secret));
}

TEST_F(RecentFirst, backfilled_messages_below_a_run_of_reactions_count_as_unread_also_after_a_restart) {
  start();
  accept();
  start(false);
  write(20);
  client::About reaction;
  reaction.set_kind(client::About::REACTION);
  for (std::uint64_t seq = 1; seq <= 10; ++seq) {
    reaction.set_seq(seq);
    ASSERT_TRUE(writer.client().send_about(nodes.now(), chat, reaction, "+", writer.outputs()).ok());
  }
  write(0);
  start();
  run_for(seconds(5));
  EXPECT_EQ(phone.client().unread(chat).messages, 20U);
  EXPECT_EQ(client::Client::open(phone.credentials(), {}, {}, journal).value()->unread(chat).messages, 20U);
}

TEST_F(RecentFirst, a_gap_ends_where_the_server_has_gone_back_to) {
  write(5);
  nodes.flush(1);
  const auto roll_back = nodes.image_of(1);
  write(100, "lost");
  client::ClientFrame ack;  // Another device has received them, so the gap stays.
  ack.mutable_ack()->set_conversation(chat.str());
  ack.mutable_ack()->set_delivered_seq(105);
  const Client earlier = nodes.connect(1, ana);
  run_for(seconds(1));
  nodes.send_frame(earlier, ack);
  run_for(seconds(2));
  start();
  for (int turns = 0; turns < 100 && order.empty(); ++turns) run_for(milliseconds(10));
  start(false);
  ASSERT_THAT(phone.client().gaps(chat).numbers(), ElementsAre(1, 97));
  roll_back();
  nodes.restart(1);
  run_for(seconds(35));
  write(1, "new");
  start();
  run_for(seconds(10));
  ASSERT_EQ(rewinds.size(), 1U);
  EXPECT_EQ(phone.client().taken(chat), Seq(6));
  const SeqRanges gaps = phone.client().gaps(chat);
  EXPECT_TRUE(std::ranges::all_of(gaps.numbers(), [](std::uint64_t seq) { return seq <= 5; }));
}

TEST_F(RecentFirst, no_crash_leaves_skipped_events_without_their_gap) {
  write(100);
  start();
  run_for(seconds(2));
  std::map<std::uint64_t, int> positions;
  for (auto end = journal.begin(); end != journal.end(); ++end) {
    const auto client = client::Client::open(phone.credentials(), {}, {}, {journal.begin(), end}).value();
    const std::uint64_t taken = client->taken(chat).value();
    if (++positions[taken] == 1 && taken > 0) {
      EXPECT_THAT(client->gaps(chat).numbers(), ElementsAre(1, 92));
    }
    if (taken == 0) {
      EXPECT_THAT(client->gaps(chat).numbers(), IsEmpty());
    }
  }
  EXPECT_EQ(positions.size(), 10U);
}

TEST_F(RecentFirst, a_server_that_went_back_is_noticed_behind_a_long_backlog) {
  start();
  write(5);
  nodes.flush(1);
  const auto roll_back = nodes.image_of(1);
  write(3, "lost");
  start(false);
  roll_back();
  nodes.restart(1);
  run_for(seconds(5));
  write(100, "new");
  run_for(seconds(30));
  start();
  run_for(seconds(10));
  ASSERT_EQ(rewinds.size(), 1U);
  EXPECT_EQ(rewinds[0].last, Seq(5));
  EXPECT_THAT(phone.client().gaps(chat).numbers(), IsEmpty());
}

}  // namespace
}  // namespace chasqui::testing::recent_first_test
