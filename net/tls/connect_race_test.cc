// Against this machine's own sockets: a listener whose queue is full is silent as a broken route is.
#include "net/tls/connect_race.h"

#include <gtest/gtest.h>
#include <sys/socket.h>

#include <array>
#include <boost/asio/ip/address.hpp>
#include <chrono>
#include <optional>
#include <string>

namespace chasqui {
namespace connect_race_test {

namespace asio = boost::asio;
using Tcp = asio::ip::tcp;

Tcp::endpoint at(const std::string& address, std::uint16_t port) {
  return {asio::ip::make_address(address), port};
}

TEST(ConnectRace, both_kinds_of_address_take_turns) {
  const ConnectRace::Endpoints given = {at("::1", 1), at("::2", 1), at("::3", 1), at("10.0.0.1", 1), at("10.0.0.2", 1)};
  const ConnectRace::Endpoints expected = {given[0], given[3], given[1], given[4], given[2]};
  EXPECT_EQ(in_turns(given), expected);
  EXPECT_TRUE(in_turns({}).empty());
  const ConnectRace::Endpoints v4_first = {at("10.0.0.1", 1), at("::1", 1)};
  EXPECT_EQ(in_turns(v4_first), v4_first);
}

class Racing : public ::testing::Test {
 protected:
  struct Result {
    ErrorCode error;
    std::optional<Tcp::endpoint> peer;
  };

  // Takes connections into a queue of one and never accepts: once that is full, whoever connects hears nothing.
  Tcp::endpoint silent() {
    silent_.open(Tcp::v4());
    silent_.bind(at("127.0.0.1", 0));
    silent_.listen(0);
    const Tcp::endpoint where = silent_.local_endpoint();
    for (Tcp::socket& filler : fillers_) {
      filler.open(Tcp::v4());
      filler.native_non_blocking(true);
      ::connect(filler.native_handle(), where.data(), static_cast<socklen_t>(where.size()));  // Asio's would wait
    }
    return where;
  }
  Tcp::endpoint open() {
    open_.open(Tcp::v4());
    open_.bind(at("127.0.0.1", 0));
    open_.listen();
    return open_.local_endpoint();
  }
  Result race(ConnectRace::Endpoints endpoints) {
    std::optional<Result> result;
    const auto race = ConnectRace::start(io_, std::move(endpoints), [&](const ErrorCode& error, Socket socket) {
      result.emplace(Result{error, {}});
      if (!error) result->peer = socket.remote_endpoint();
    });
    io_.restart();
    io_.run_for(std::chrono::seconds(20));
    EXPECT_TRUE(result);
    return result.value_or(Result{asio::error::timed_out, {}});
  }

  asio::io_context io_;
  Tcp::acceptor silent_{io_};
  Tcp::acceptor open_{io_};
  std::array<Tcp::socket, 4> fillers_{Tcp::socket(io_), Tcp::socket(io_), Tcp::socket(io_), Tcp::socket(io_)};
};

TEST_F(Racing, a_silent_address_holds_nobody_up) {
  const Tcp::endpoint good = open();
  const auto begin = std::chrono::steady_clock::now();
  EXPECT_EQ(race({silent(), good}).peer, good);
  EXPECT_LT(std::chrono::steady_clock::now() - begin, std::chrono::seconds(10)) << "the whole deadline of a client";
}

TEST_F(Racing, one_that_refuses_is_passed_over_at_once_and_tells_why_if_all_fail) {
  const Tcp::endpoint good = open();
  EXPECT_EQ(race({at("127.0.0.1", 1), good}).peer, good);
  EXPECT_EQ(race({at("127.0.0.1", 1), at("127.0.0.2", 1)}).error, asio::error::connection_refused);
  EXPECT_TRUE(race({}).error);
}

TEST_F(Racing, nothing_is_said_after_cancel) {
  bool is_called = false;
  const auto race = ConnectRace::start(io_, {open()}, [&](const ErrorCode&, const Socket&) { is_called = true; });
  race->cancel();
  io_.run_for(std::chrono::milliseconds(300));
  EXPECT_FALSE(is_called);
}

}  // namespace connect_race_test
}  // namespace chasqui
