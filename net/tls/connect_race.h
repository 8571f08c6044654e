// Connects to a host that has several addresses, as RFC 8305 says ("happy eyeballs"): both kinds of address take turns,
// each is given a head start of 250 ms, and whoever answers first is taken. So an address that swallows what it is
// sent, broken IPv6 most of all, costs a quarter of a second and not the whole deadline.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <cstddef>
#include <functional>
#include <memory>
#include <vector>

#include "net/tls/stream.h"

namespace chasqui {

class ConnectRace : public std::enable_shared_from_this<ConnectRace> {
 public:
  using Endpoints = std::vector<boost::asio::ip::tcp::endpoint>;
  // An error: the first one, of the address that was to be preferred.
  using Done = std::function<void(const ErrorCode& error, Socket socket)>;

  // `done` is called once, never inside this call, unless cancel() comes before.
  [[nodiscard]] static std::shared_ptr<ConnectRace> start(boost::asio::io_context& io, Endpoints endpoints, Done done);
  void cancel();

 private:
  ConnectRace(boost::asio::io_context& io, Endpoints endpoints, Done done);

  void next();
  void on_connected(std::size_t number, ErrorCode error);
  void end(ErrorCode error, Socket socket);

  boost::asio::io_context& io_;
  Endpoints endpoints_;
  Done done_;                    // empty: it is over
  std::vector<Socket> sockets_;  // of those begun, in their order
  std::size_t failed_ = 0;
  ErrorCode first_error_;
  Timer head_start_;
};

// The first stays first; after it both kinds take turns, each in its own order.
[[nodiscard]] ConnectRace::Endpoints in_turns(const ConnectRace::Endpoints& endpoints);

}  // namespace chasqui
