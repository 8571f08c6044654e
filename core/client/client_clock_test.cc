// What disappears does so by the server's time: a reader whose own clock is wrong reads it, and keeps it no longer.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "core/client/client.h"
#include "core/client/model_server.h"

namespace chasqui::client::testing::client_clock_test {
namespace {

using ::testing::IsEmpty;

const ConversationId chat = ConversationId::direct(UserId(1), UserId(2));
constexpr std::int64_t day_ms = 86'400'000;

class ClientClockTest : public ::testing::Test {
 protected:
  void SetUp() override {
    server.time_ms = 10 * day_ms;
    ana.open();
    ana.settle();
    server.expires_ms = server.time_ms + 30'000;
    ASSERT_TRUE(ana.send(chat, "read me soon").ok());
    ana.settle();
  }
  void TearDown() override { EXPECT_THAT(beto.complaints, IsEmpty()); }

  void beto_comes(std::int64_t wall_ms) {
    beto.now.wall.ms = wall_ms;
    beto.open();
    beto.settle_for(100);
  }
  [[nodiscard]] bool is_readable() const {
    const std::vector<Received> kept = beto.client->not_shown();
    return kept.size() == 1 && !kept[0].event.payload().empty() && !kept[0].event.expired();
  }

  ModelServer server;
  ModelDevice ana{server, 1, 1};
  ModelDevice beto{server, 2, 1};
};

TEST_F(ClientClockTest, a_reader_whose_clock_is_wrong_reads_it_in_time_and_not_after) {
  for (const std::int64_t wrong_ms : {11 * day_ms, 9 * day_ms, std::int64_t{0}}) {
    beto_comes(wrong_ms);
    EXPECT_TRUE(is_readable()) << wrong_ms;
    beto.settle_for(29'000);
    EXPECT_TRUE(is_readable()) << wrong_ms;
    beto.settle_for(1'500);
    EXPECT_FALSE(is_readable()) << wrong_ms;
    beto.crash();
    beto.journal.clear();
    beto.seen.clear();
  }
}

TEST_F(ClientClockTest, retention_erases_by_the_servers_cutoff_whatever_the_own_clock_says) {
  server.logs[chat.str()][0].set_time_ms(server.time_ms);
  server.erase_before_ms = server.time_ms;
  beto_comes(400 * day_ms);
  EXPECT_TRUE(is_readable());
  beto.crash();
  ++server.erase_before_ms;
  beto_comes(0);
  EXPECT_FALSE(is_readable());
}

TEST_F(ClientClockTest, a_clock_that_jumps_changes_nothing) {
  beto_comes(10 * day_ms);
  beto.now.wall.ms += 400 * day_ms;
  beto.settle_for(1'000);
  EXPECT_TRUE(is_readable());
  beto.now.wall.ms = 0;
  beto.settle_for(30'000);
  EXPECT_FALSE(is_readable());
}

// The journal holds it, and the next life begins with a clock that is ahead.
TEST_F(ClientClockTest, nothing_is_erased_before_a_server_could_tell_the_time) {
  beto_comes(10 * day_ms);
  beto.crash();
  beto.now.wall.ms = 11 * day_ms;
  beto.open();
  EXPECT_FALSE(is_readable()) << "as far as this device knows its time is over";
  beto.settle_for(100);
  EXPECT_TRUE(is_readable());
}

TEST_F(ClientClockTest, it_disappears_offline_too_for_good) {
  beto_comes(11 * day_ms);
  beto.crash();
  beto.reachable = false;
  beto.open();
  beto.settle_for(5'000);
  EXPECT_TRUE(is_readable()) << "this device knows that its clock is ahead by a day";
  beto.settle_for(30'000);
  EXPECT_FALSE(is_readable());
  for (const std::string& record : beto.client->compacted()) EXPECT_EQ(record.find("read me"), std::string::npos);
}

TEST_F(ClientClockTest, a_page_of_history_that_is_late_shows_nothing_that_is_over) {
  beto_comes(0);
  server.time_ms += 60'000;
  beto.break_connection();
  beto.settle_for(5'000);
  Outputs out;
  beto.client->history(beto.now, chat, Seq(), 10, false, out);
  beto.carry(out);
  beto.settle();
  ASSERT_EQ(beto.heard<HistoryDone>().size(), 1U);
  EXPECT_TRUE(beto.heard<HistoryDone>()[0].page.events(0).expired());
}

}  // namespace
}  // namespace chasqui::client::testing::client_clock_test
