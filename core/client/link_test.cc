// Client::check_connection() replaces a dead connection quickly, and leaves a working one alone.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "core/client/client.h"
#include "core/client/model_server.h"

namespace chasqui::client::testing::link_test {
namespace {

using ::testing::IsEmpty;
using ::testing::SizeIs;

class ConnectionCheckTest : public ::testing::Test {
 protected:
  void SetUp() override {
    ana.open();
    ana.settle_for(1'000);
  }
  void TearDown() override { EXPECT_THAT(ana.complaints, IsEmpty()); }

  void check() {
    Outputs out;
    ana.client->check_connection(ana.now, out);
    ana.carry(out);
  }

  ModelServer server;
  ModelDevice ana{server, 1, 1};
};

TEST_F(ConnectionCheckTest, a_connection_that_answers_is_kept) {
  const int connection = ana.connection;
  check();
  EXPECT_THAT(ana.to_server, SizeIs(1));
  ana.pass(3'900);
  ana.settle_for(20'000);
  EXPECT_EQ(ana.connection, connection);
  EXPECT_THAT(ana.heard<Disconnected>(), IsEmpty());
}

TEST_F(ConnectionCheckTest, a_silent_connection_is_replaced_without_backoff) {
  check();
  ana.pass(3'900);
  check();  // This neither pings again nor extends the deadline.
  EXPECT_THAT(ana.to_server, SizeIs(1));
  EXPECT_FALSE(ana.connecting);
  ana.pass(100);
  EXPECT_THAT(ana.heard<Disconnected>(), SizeIs(1));
  EXPECT_TRUE(ana.connecting);
  ana.settle();
  EXPECT_TRUE(ana.client->is_connected());
}

TEST_F(ConnectionCheckTest, the_backoff_is_skipped) {
  ana.reachable = false;
  ana.break_connection();
  ana.settle_for(120'000);
  ana.reachable = true;
  check();
  ana.settle();
  EXPECT_TRUE(ana.client->is_connected());
}

TEST_F(ConnectionCheckTest, a_delay_that_the_server_asked_for_is_kept) {
  ana.break_connection();
  while (!ana.connecting) ana.pass(50);
  ana.connecting = false;
  Outputs out;
  ana.client->turned_away(ana.now, seconds(20), out);
  ana.carry(out);
  check();
  ana.pass(19'900);
  EXPECT_FALSE(ana.connecting);
  ana.pass(100);
  EXPECT_TRUE(ana.connecting);
}

TEST_F(ConnectionCheckTest, an_attempt_that_began_on_the_old_network_is_abandoned_only_once) {
  ana.break_connection();
  while (!ana.connecting) ana.pass(50);
  check();
  ana.connecting = false;
  ana.pass(4'000);
  ASSERT_TRUE(ana.connecting);
  ana.pass(8'000);  // The new attempt is slow.
  ana.settle();
  EXPECT_TRUE(ana.client->is_connected());
}

}  // namespace
}  // namespace chasqui::client::testing::link_test
