// Sessions that move to another thread's server with their first message.
#include <gtest/gtest.h>

#include <string>

#include "net/testing/echo_server.h"
#include "net/testing/raw_client.h"

namespace chasqui::session_move_test {
namespace {

using testing::becomes;
using testing::Echo;
using testing::RawClient;

class SessionMove : public ::testing::Test {
 protected:
  SessionMove() { origin_.moves_to = &target_; }

  RawClient connect() {
    RawClient client(origin_.port());
    EXPECT_EQ(client.upgrade(), "");
    return client;
  }
  static void expect_payloads(RawClient& client, const std::string& expected) {
    std::string received;
    while (received.size() < expected.size()) {
      const auto frame = client.next_frame();
      if (!frame) break;
      received += frame->payload;
    }
    EXPECT_EQ(received, expected);
  }

  Echo target_{Limits()};
  Echo origin_{Limits()};
};

TEST_F(SessionMove, no_frame_is_lost_or_reordered_wherever_the_first_read_ends) {
  const std::string first = RawClient::frame(2, "h", false) + RawClient::frame(0, "i");
  std::string rest;
  std::string echoes;
  for (char letter = 'a'; letter <= 'z'; ++letter) {
    rest += RawClient::frame(2, std::string(200, letter));
    echoes += std::string(400, letter);
  }
  int sessions = 0;
  for (const std::size_t split : {0U, 1U, 3U, 7U, 8U, 100U, 208U, 1'522U, 5'000U}) {
    RawClient client = connect();
    client.send(first + rest.substr(0, split));
    ASSERT_TRUE(client.receive());
    client.send(rest.substr(split));
    expect_payloads(client, "hihi" + echoes);
    EXPECT_EQ(target_.opened, ++sessions);
  }
  EXPECT_TRUE(becomes([&] { return origin_.closed == sessions && target_.closed == sessions; }));
  EXPECT_EQ(origin_.ask([](Server& server) { return server.sessions(); }), 0U);
  EXPECT_EQ(origin_.written_bytes, 0U);
}

TEST_F(SessionMove, frames_may_arrive_with_the_upgrade_request) {
  RawClient client(origin_.port());
  const std::string frames = RawClient::frame(2, "a") + RawClient::frame(2, std::string(2'000, 'b'));
  ASSERT_TRUE(client.http(RawClient::upgrade_request() + frames).starts_with("HTTP/1.1 101 "));
  expect_payloads(client, "aa" + std::string(4'000, 'b'));
  EXPECT_EQ(target_.opened, 1);
}

TEST_F(SessionMove, a_session_moves_once_and_then_answers_pings_and_closes) {
  target_.moves_to = &origin_;
  RawClient client = connect();
  client.send(RawClient::frame(2, "a") + RawClient::frame(9, "ping") + RawClient::frame(2, "bye"));
  expect_payloads(client, "aapingfarewell");
  EXPECT_EQ(client.next_frame().value_or(testing::WsFrame()).close_code(), 1000);
  EXPECT_EQ(origin_.opened, 1);
}

TEST_F(SessionMove, a_session_stays_if_its_beginning_cannot_be_repeated) {
  RawClient pushed = connect();
  ASSERT_TRUE(becomes([&] { return origin_.opened == 1; }));
  origin_.push_to_all("news");
  pushed.send(RawClient::frame(2, "a"));
  expect_payloads(pushed, "newsaa");

  RawClient pinging = connect();
  pinging.send(RawClient::frame(9, "ping") + RawClient::frame(2, "a"));
  expect_payloads(pinging, "pingaa");

  RawClient large = connect();
  large.send(RawClient::frame(2, std::string(5'000, 'x')) + RawClient::frame(2, "a"));
  expect_payloads(large, std::string(10'000, 'x') + "aa");
  EXPECT_EQ(target_.opened, 0);
}

TEST_F(SessionMove, clients_that_leave_during_the_move_leave_no_session) {
  for (int i = 0; i < 50; ++i) connect().send(RawClient::frame(2, "a"));
  EXPECT_TRUE(becomes([&] { return origin_.closed == 50 && target_.closed == 50; }));
  EXPECT_EQ(target_.ask([](Server& server) { return server.sessions(); }), 0U);
}

}  // namespace
}  // namespace chasqui::session_move_test
